package resp

import (
	"crypto/sha1"
	"encoding/hex"
	"regexp"
	"strconv"
	"strings"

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
	source = luaComment.ReplaceAllString(source, "")
	s := script{request: v, keys: keys, aliases: map[string]string{}}
	for _, m := range luaLocal.FindAllStringSubmatch(source, -1) {
		names, values := strings.Split(m[1], ","), luaArgument.FindAllString(m[2], -1)
		for i := range min(len(names), len(values)) {
			s.aliases[strings.TrimSpace(names[i])] = strings.TrimSpace(values[i])
		}
	}
	for _, m := range luaCall.FindAllStringSubmatch(source, -1) {
		steps = append(steps, s.label(m[1]))
	}
	if len(steps) < strings.Count(source, "call(") { // a list that lacks a command would mislead
		return nil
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

// script is a Lua script with the keys and arguments of one request.
type script struct {
	request *value
	keys    int
	aliases map[string]string // the first values of local variables
}

// label describes a call in the script like a request, so that it hides the same arguments.
func (s script) label(arguments string) label.Label {
	call := &value{typ: '*'}
	for _, expression := range luaArgument.FindAllString(arguments, maxItems) {
		for part := range strings.SplitSeq(expression, "..") {
			call.extendItem([]byte(s.evaluate(strings.TrimSpace(part))))
		}
		call.endItem()
		call.length++
	}
	return findCommand(call).label(call)
}

// evaluate returns the value of a literal, of a key, or of an argument that is a number.
func (s script) evaluate(expression string) string {
	if meant := s.aliases[expression]; luaInput.MatchString(meant) {
		expression = meant
	}
	if m := luaLiteral.FindStringSubmatch(expression); m != nil {
		return m[1] + m[2] + m[3]
	}
	if m := luaInput.FindStringSubmatch(expression); m != nil {
		n, _ := strconv.Atoi(m[2])
		n = min(n, maxItems)
		if m[1] == "KEYS" && 0 < n && n <= s.keys {
			return string(s.request.item(2 + n))
		}
		if argument := s.request.item(2 + s.keys + n); m[1] == "ARGV" && n > 0 && len(argument) > 0 && isNumber(argument) {
			return string(argument)
		}
	}
	return label.Ellipsis
}
