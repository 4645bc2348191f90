package resp

import (
	"crypto/sha1"
	"encoding/hex"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
)

const (
	maxScripts    = 64       // kept of one run
	maxScriptText = 16 << 10 // bytes kept of one script
)

var (
	luaComment = regexp.MustCompile(`(?s)--\[\[.*?\]\]|--[^\n]*`)
	// luaCall matches a call of a command, with up to two levels of parentheses in its arguments.
	luaCall     = regexp.MustCompile(`\b(?:redis|server)\.p?call\s*\(((?:[^()]|\((?:[^()]|\([^()]*\))*\))*)\)`)
	luaArgument = regexp.MustCompile(`(?:[^,()'"]|'[^']*'|"[^"]*"|\((?:[^()]|\([^()]*\))*\))+`)
	luaLocal    = regexp.MustCompile(`\blocal\s+([\w\s,]+?)\s*=\s*([^\n;]+)`)
	luaInput    = regexp.MustCompile(`^(?:tonumber\()?(KEYS|ARGV)\[(\d+)\]\)?$`)
	luaLiteral  = regexp.MustCompile(`^(?:'([^']*)'|"([^"]*)"|(\d+))$`)
)

// scriptSteps remembers the script that a request contains, by its SHA-1. If the request runs a
// known script, scriptSteps returns the commands in it. Otherwise it returns nil.
func (c command) scriptSteps(v *value, scripts map[string]string) (steps []label.Label) {
	var source string
	switch at := strings.IndexByte(c.roles, 's') + 1; {
	case at > 0 && len(v.item(at)) < maxScriptText:
		source = string(v.item(at))
		if sum := sha1.Sum(v.item(at)); len(scripts) < maxScripts {
			scripts[hex.EncodeToString(sum[:])] = source
		}
	case c.roles[0] == 'h':
		source = scripts[strings.ToLower(string(v.item(1)))]
	}
	keys, err := strconv.Atoi(string(v.item(2)))
	if err != nil || keys < 0 || keys > maxItems {
		return nil
	}
	for _, call := range callsIn(source) {
		steps = append(steps, call.label(v, keys))
	}
	return steps
}

// scriptText lists the commands in a script: "EVALSHA {GET k; DEL k}". Without commands, it returns "".
func (c command) scriptText(steps []label.Label) string {
	var names []string
	for _, step := range steps {
		names = append(names, step.Name)
	}
	if names == nil {
		return ""
	}
	return label.TextOf(c.verb + " {" + strings.Join(names, "; ") + "}")
}

// luaStep is a call of a command in a script. Each of its arguments consists of operands that are joined.
type luaStep [][]operand

// operand is a literal, or a part of the request.
type operand struct {
	literal string
	list    string // "KEYS" or "ARGV"; "" for a literal
	index   int    // in that list, from 1
}

// parsedScripts has the results of callsIn, because clients run the same few scripts thousands of times a second.
var parsedScripts = struct {
	sync.Mutex
	calls map[string][]luaStep
}{calls: map[string][]luaStep{}}

// callsIn returns the calls in a script, or nil unless it understands all of them. The caller must not change them.
func callsIn(source string) []luaStep {
	parsedScripts.Lock()
	defer parsedScripts.Unlock()
	calls, known := parsedScripts.calls[source]
	if known {
		return calls
	}
	if len(parsedScripts.calls) >= maxScripts {
		clear(parsedScripts.calls)
	}
	calls = parseScript(luaComment.ReplaceAllString(source, ""))
	parsedScripts.calls[source] = calls
	return calls
}

func parseScript(source string) (calls []luaStep) {
	aliases := map[string]string{} // the first values of local variables
	for _, m := range luaLocal.FindAllStringSubmatch(source, -1) {
		names := strings.Split(m[1], ",")
		values := luaArgument.FindAllString(m[2], -1)
		for i := range min(len(names), len(values)) {
			aliases[strings.TrimSpace(names[i])] = strings.TrimSpace(values[i])
		}
	}
	for _, m := range luaCall.FindAllStringSubmatch(source, -1) {
		var call luaStep
		for _, expression := range luaArgument.FindAllString(m[1], maxItems) {
			var argument []operand
			for part := range strings.SplitSeq(expression, "..") {
				argument = append(argument, operandOf(strings.TrimSpace(part), aliases))
			}
			call = append(call, argument)
		}
		calls = append(calls, call)
	}
	if len(calls) < strings.Count(source, "call(") { // a list that lacks a command would mislead
		return nil
	}
	return calls
}

func operandOf(expression string, aliases map[string]string) operand {
	if meant := aliases[expression]; luaInput.MatchString(meant) {
		expression = meant
	}
	if m := luaLiteral.FindStringSubmatch(expression); m != nil {
		return operand{literal: m[1] + m[2] + m[3]}
	}
	if m := luaInput.FindStringSubmatch(expression); m != nil {
		n, _ := strconv.Atoi(m[2])
		return operand{list: m[1], index: min(n, maxItems)}
	}
	return operand{literal: label.Ellipsis}
}

// label describes the call like a request, so that it hides the same arguments. request runs the script with so many keys.
func (s luaStep) label(request *value, keys int) label.Label {
	call := &value{typ: '*'}
	for _, argument := range s {
		for _, o := range argument {
			call.extendItem(o.evaluate(request, keys))
		}
		call.endItem()
		call.length++
	}
	return findCommand(call).label(call)
}

// evaluate returns the value of a literal, of a key, or of an argument that is a number.
func (o operand) evaluate(request *value, keys int) []byte {
	switch argument := request.item(2 + keys + o.index); {
	case o.list == "":
		return []byte(o.literal)
	case o.index == 0:
	case o.list == "KEYS" && o.index <= keys:
		return request.item(2 + o.index)
	case o.list == "ARGV" && len(argument) > 0 && isNumber(argument):
		return argument
	}
	return []byte(label.Ellipsis)
}
