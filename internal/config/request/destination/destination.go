// Package destination keeps a shell command from sending its requests to an address outside the test. A pasted
// command would send hundreds of them to the server that it was copied from.
package destination

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// Search finds fixed addresses in the text of a command, without running the command.
type Search struct {
	Dir string   // in which the command runs
	Env []string // NAME=VALUE, with the placeholders still in them
	// MayFetch allows any address in $(…) and in script files, where a preparation may fetch a token.
	MayFetch bool
}

// Fixed returns the host of the first fixed address that a script passes to a usual client, or "".
func (s Search) Fixed(script string) string {
	variables := map[string]string{}
	for _, variable := range s.Env {
		name, value, _ := strings.Cut(variable, "=")
		variables[name] = value
	}
	const deepest = 3 // a script may call itself
	return s.inScript(script, variables, deepest)
}

var (
	assignment = regexp.MustCompile(`(?s)^([A-Za-z_]\w*)=(.*)`)
	// prefix matches the words that may stand before the name of a program: keywords, wrappers and their options.
	prefix    = regexp.MustCompile(`^(?:[!{]|\{\}|if|then|elif|else|while|until|do|export|local|readonly|(?:.*/)?env|exec|command|time|timeout|nice|nohup|sudo|xargs|-.*|[\d.]+[smh]?)$`)
	shellName = regexp.MustCompile(`^(?:(?:ba|da|z|k)?sh|\.|source)$`)
	shebang   = regexp.MustCompile(`^#!.*\b(?:ba|da|z|k)?sh\b`)
)

func (s Search) inScript(script string, variables map[string]string, depth int) string {
	for _, c := range shell.Commands(script) {
		var args []string
		for _, w := range c.Words {
			arg := w.Expand(variables)
			if m := assignment.FindStringSubmatch(arg); m != nil && args == nil {
				if varies(variables[m[1]]) { // the new value may be a default, in a branch that is not taken
					m[2] = shell.Unknown
				}
				variables[m[1]] = m[2]
			} else if args != nil || !prefix.MatchString(arg) {
				args = append(args, arg)
			}
		}
		if args == nil || s.MayFetch && c.Substituted {
			continue
		}
		if host := fixedHost(filepath.Base(args[0]), args[1:]); host != "" {
			return host
		}
		if text, parameters := s.scriptOf(args); text != "" && depth > 0 {
			inner := maps.Clone(variables)
			for i, value := range parameters {
				inner[strconv.Itoa(i)] = value
			}
			if host := s.inScript(text, inner, depth-1); host != "" {
				return host
			}
		}
	}
	return ""
}

// scriptOf returns the shell script that a command runs, or "". The parameters begin with $0.
func (s Search) scriptOf(args []string) (text string, parameters []string) {
	byShell := shellName.MatchString(filepath.Base(args[0]))
	if byShell {
		i := 1 + slices.IndexFunc(args[1:], func(arg string) bool { return !strings.HasPrefix(arg, "-") })
		if i > 1 && strings.HasSuffix(args[i-1], "c") {
			return args[i], args[i+1:]
		}
		args = args[i:]
	}
	path := args[0]
	if s.MayFetch || !byShell && !strings.Contains(path, "/") {
		return "", nil
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(s.Dir, path)
	}
	const largest = 1 << 18
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > largest {
		return "", nil
	}
	file, _ := os.ReadFile(path) // the shell reports a file that it cannot read
	if !byShell && !shebang.Match(file) {
		return "", nil
	}
	return string(file), args
}

// varies reports whether a text has a placeholder, or a part that only a run can show.
func varies(text string) bool { return strings.ContainsAny(text, "{"+shell.Unknown) }
