package logs

import (
	"bytes"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/logs/notation"
)

// operation is the F of a client's event, as an index into operations.
type operation uint8

const (
	noOperation operation = iota
	acquire
	renew
	release
	lost
	skip
)

var operations = []string{
	"", history.Acquire, history.Renew, history.Release, history.Lost, history.Skip,
	history.Check, history.Write, history.Read, "cas", "append", "add", "txn",
}

// phase is the Type of an event, as an index into phases.
type phase uint8

const (
	noPhase phase = iota
	invoked
	done
	failed
	unknown
)

var phases = []history.Type{"", history.Invoke, history.OK, history.Fail, history.Info}

// meaning is what a value of "f" or "type" says. The zero value means that the value is unknown.
type meaning struct {
	op     operation
	phase  phase
	ignore bool
	waits  bool    // the client does not hold the lock
	source *source // the file of the rule, or nil
	// wildcard is the pattern of the rule if it matches several values.
	wildcard *regexp.Regexp
}

// found reports whether the value says what its line is.
func (m meaning) found() bool { return m.op != noOperation || m.ignore }

const ignoreWord = "ignore"

// vocabulary has the words to which a rule can map a value.
var vocabulary = func() map[string]meaning {
	all := map[string]meaning{
		"acquiring": {op: acquire, phase: invoked}, "acquired": {op: acquire, phase: done}, "refused": {op: acquire, phase: failed},
		"renewing": {op: renew, phase: invoked}, "renewed": {op: renew, phase: done},
		"releasing": {op: release, phase: invoked}, "released": {op: release, phase: done},
		ignoreWord: {ignore: true}, "waiting": {op: skip, waits: true},
	}
	for i, name := range operations[1:] {
		all[name] = meaning{op: operation(i + 1)}
	}
	for i, name := range phases[1:] {
		all[string(name)] = meaning{phase: phase(i + 1)}
	}
	all[history.Lost] = meaning{op: lost, phase: unknown}
	return all
}()

// synonyms are values that need no rule.
var synonyms = map[string]string{
	"lock": history.Acquire, "unlock": history.Release, "put": history.Write, "get": history.Read,
	"locked": "acquired", "unlocked": "released",
	"success": "ok", "succeeded": "ok", "true": "ok", "failed": "fail", "failure": "fail", "false": "fail",
}

// known returns the meaning of a value without a rule. "Lock acquired." means "acquired".
func known(value string) meaning {
	words := notation.Words(strings.ToLower(value))
	if len(words) > 1 {
		words = slices.DeleteFunc(words, func(w string) bool { return w == "lock" || w == "the" })
	}
	if len(words) != 1 || strings.Contains(value, "?") {
		return meaning{}
	}
	if word, found := synonyms[words[0]]; found {
		return vocabulary[word]
	}
	if m := vocabulary[words[0]]; !m.ignore && !m.waits {
		return m
	}
	return meaning{}
}

func isOperation(value string) bool { return known(value).op != noOperation }

// Words says what the values of "f" and "type" in the logs mean. The first rule that matches counts.
type Words []rule

// wildcards turns a quoted pattern into a regular expression. A name is a word, or any text in quotes or brackets.
var wildcards = func() *strings.Replacer {
	pairs := []string{`\*`, ".*", " ", `\s+`}
	for _, f := range []field{fieldKey, fieldProcess} {
		mark, group := `\{`+f.String()+`\}`, `(?P<`+f.String()+`>`
		single, double := `'`+group+`[^']+)'`, `"`+group+`[^"]+)"`
		pairs = append(pairs, `'`+mark+`'`, single, `"`+mark+`"`, double, mark, `(?:`+single+`|`+double+`|\[`+group+`[^\]]+)\]|["']?`+group+`[^\s"',;]+)["']?)`)
	}
	return strings.NewReplacer(pairs...)
}()

var withoutWildcards = strings.NewReplacer("*", " ", "{key}", " ", "{process}", " ")

type rule struct {
	pattern *regexp.Regexp // nil for "ignore=*", which applies only to values without another meaning
	inside  *regexp.Regexp // matches the pattern anywhere
	words   [][]byte       // in lower case; a text without one of them cannot match
	meaning
}

// Map adds a rule such as "acquired=got lock {key}*". Case does not matter, * stands for any text,
// {key} for the name of the lock, and {process} for that of the client.
func (w *Words) Map(text string) error {
	word, pattern, found := strings.Cut(text, "=")
	m, ok := vocabulary[normalName(word)]
	if !found || !ok {
		return fmt.Errorf("want WORD=YOURS, as in acquired=granted, where WORD is one of %s", strings.Join(slices.Sorted(maps.Keys(vocabulary)), ", "))
	}
	if m.ignore && pattern == "*" {
		*w = append(*w, rule{meaning: m})
		return nil
	}
	body := wildcards.Replace(regexp.QuoteMeta(strings.Join(strings.Fields(pattern), " ")))
	inside, err := regexp.Compile(`(?is)(?:^|\W)` + body + `(?:\W|$)`)
	if err != nil {
		return err
	}
	expr, err := regexp.Compile(`(?is)^` + body + `$`)
	if err != nil {
		return err
	}
	if strings.Contains(pattern, "*") || expr.NumSubexp() > 0 {
		m.wildcard = expr
	}
	words := bytes.Fields(bytes.ToLower([]byte(withoutWildcards.Replace(pattern))))
	slices.SortFunc(words, func(a, b []byte) int { return len(b) - len(a) })
	*w = append(*w, rule{expr, inside, words, m})
	return nil
}

// ignoresRest reports whether lines without a meaning do not matter.
func (w Words) ignoresRest() bool {
	return slices.ContainsFunc(w, func(r rule) bool { return r.pattern == nil })
}

// glossary looks up values. It remembers the first ones, since most logs repeat a few.
type glossary struct {
	rules Words
	seen  map[string]meaning
}

func (g *glossary) lookup(value []byte) meaning {
	const remembered, longest = 1 << 12, 256
	m, found := g.seen[string(value)]
	if found {
		return m
	}
	if i := slices.IndexFunc(g.rules, func(r rule) bool { return r.pattern != nil && r.pattern.Match(value) }); i >= 0 {
		m = g.rules[i].meaning
	} else if len(value) <= longest {
		m = known(string(value))
	}
	if len(g.seen) < remembered && len(value) <= longest {
		g.seen[string(value)] = m
	}
	return m
}
