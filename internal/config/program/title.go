package program

import (
	"cmp"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

var (
	interpreter = regexp.MustCompile(`^(?:python[\d.]*|node|tsx|ts-node|deno|bun|ruby|bundle|php[\d.]*|perl|java|dotnet|np[mx]|uv|go|run|env|exec|(?:ba)?sh|-.*|\w+=.*)$`)
	// shellSyntax matches the words with which a shell script shows that it is more than one command.
	shellSyntax = regexp.MustCompile(`^(?:while|until|for|if|case|set|cd|export)$|[(){}$"';|&<>]`)
	notInNames  = regexp.MustCompile(`[^a-z0-9]+`)
)

// Title returns the program's name, in the form of a scenario's. Without c.Name, it is that of the script
// which an interpreter runs, or else that of the program.
func (c *Config) Title() string {
	words := c.Command
	if c.isScript() {
		words = strings.Fields(words[len(words)-1])
	}
	for _, word := range words {
		name := filepath.Base(word)
		if interpreter.MatchString(name) || interpreter.MatchString(word) {
			continue
		}
		if shellSyntax.MatchString(name) {
			break
		}
		return c.titleOf(strings.TrimSuffix(name, filepath.Ext(name)))
	}
	return c.FirstWordTitle()
}

var inlineScript = regexp.MustCompile(`^-[a-z]*c$`)

// isScript reports whether the last argument of the command is the text of a shell script.
func (c *Config) isScript() bool {
	n := len(c.Command)
	return n > 2 && strings.HasSuffix(c.Command[0], "sh") && inlineScript.MatchString(c.Command[n-2])
}

// FirstWordTitle is Title with the first word of the command. Stored baselines may have the program under this name.
func (c *Config) FirstWordTitle() string {
	if c.Contained() || c.Command[0] == shell.Script("")[0] {
		return c.titleOf("")
	}
	return c.titleOf(filepath.Base(c.Command[0]))
}

func (c *Config) titleOf(word string) string {
	const longest = 60
	name := notInNames.ReplaceAllString(strings.ToLower(cmp.Or(c.Name, word)), "-")
	return cmp.Or(strings.Trim(name[:min(len(name), longest)], "-"), "program")
}
