package normalize

import (
	_ "embed"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// preset lists the tables or keys in which a queue library keeps its bookkeeping. In Sign and Names, * matches any text.
type preset struct {
	Library string
	Sign    string // the table or key that reveals the library when a program fills or polls it
	Names   []string

	sign, names *regexp.Regexp // compiled from Sign and Names
}

//go:embed presets.json
var presetFile []byte

var presets = sync.OnceValue(func() (all []preset) {
	if err := json.Unmarshal(presetFile, &all); err != nil {
		panic(err)
	}
	for i, p := range all {
		all[i].sign = anyOf(p.Sign)
		all[i].names = anyOf(p.Names...)
	}
	return all
})

func (p preset) owns(table string) bool { return p.names.MatchString(table) }

// reason returns the words with which a report explains that the preset's tables were left out.
func (p preset) reason() string { return "preset " + p.Library }

// presetsFor returns the presets whose sign is one of tables.
func presetsFor(tables ...string) []preset {
	var found []preset
	for _, p := range presets() {
		if slices.ContainsFunc(tables, p.sign.MatchString) {
			found = append(found, p)
		}
	}
	return found
}

// anyOf returns a pattern that matches each of names in full. In a name, * matches any text.
func anyOf(names ...string) *regexp.Regexp {
	var alternatives []string
	for _, name := range names {
		alternatives = append(alternatives, wildcard(name))
	}
	return regexp.MustCompile("^(?:" + strings.Join(alternatives, "|") + ")$")
}
