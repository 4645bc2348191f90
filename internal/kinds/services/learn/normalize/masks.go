package normalize

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// masks prepares names and values for reports: it hides secrets and shortens long values.
// A suffix such as "#2" keeps different originals different, so that masking hides no damage.
type masks struct {
	hide      func(string) string
	aliases   map[string]int    // the suffix of each value that was masked or shortened
	namesakes map[string]int    // for each masked name, how many originals it stands for
	names     map[string]string // the results of showName
	values    map[cell]string   // cached results of show
	wholes    map[string]string // the value behind each shortened result of show
}

// cell is a value in a column of a table.
type cell struct{ table, name, value string }

// mostCached limits the number of entries in the cache of rows, and in the cache of values.
const mostCached = 100_000

// longestValue is the number of characters that reports show of a value. ellipsis stands for the others.
const longestValue, ellipsis = 60, "..."

func newMasks(hide func(string) string) masks {
	return masks{
		hide:      hide,
		aliases:   map[string]int{},
		namesakes: map[string]int{},
		names:     map[string]string{},
		values:    map[cell]string{},
		wholes:    map[string]string{},
	}
}

// showName returns the name of a table or a column with its secrets hidden.
func (m masks) showName(name string) string {
	if shown, known := m.names[name]; known {
		return shown
	}
	shown := strings.ToValidUTF8(m.hide(name), "?")
	if shown != name {
		m.namesakes[shown]++
		// The first name gets no suffix, so that it equals the masked name in the recorded calls.
		if count := m.namesakes[shown]; count > 1 {
			shown = fmt.Sprintf("%s#%d", shown, count)
		}
	}
	m.names[name] = shown
	return shown
}

// isSecret reports whether value is a secret, judging by the name of its column or its key.
func isSecret(c contents.Change, name, value string) bool {
	switch {
	case value == servicelog.Varies || value == null:
		return false
	case name == contents.KeyColumn: // "key" identifies a row in a store, but is a credential in an outside call
		return c.Server == servicelog.API
	case name == contents.ValueColumn:
		name = c.Table
	}
	return secret.IsField(name, value)
}

// show returns value, from the named column of c, with its secrets hidden and its length limited.
func (m masks) show(c contents.Change, name, value string) string {
	at := cell{table: c.Table, name: name, value: value}
	if shown, known := m.values[at]; known {
		return shown
	}
	shown := strings.ToValidUTF8(secret.HideFieldsAtStart(m.hide(value), longestValue), "?")
	isShortened := false
	if isSecret(c, name, value) {
		shown = secret.Mask
	} else if runes := []rune(shown); len(runes) > longestValue {
		shown = string(runes[:longestValue]) + ellipsis
		isShortened = true
	}
	if shown != value {
		m.aliases[value] = cmp.Or(m.aliases[value], len(m.aliases)+1)
		shown = fmt.Sprintf("%s#%d", shown, m.aliases[value])
	}
	if isShortened {
		m.wholes[strings.ReplaceAll(shown, "\n", " ")] = value // as the body of an answer has it
	}
	if len(m.values) < mostCached {
		m.values[at] = shown
	}
	return shown
}

// Contrast takes values as views show them. It returns an excerpt for each shortened value that begins like another one,
// from shortly before the place where those values differ. Different values keep different texts.
func (m masks) Contrast(shown []string) map[string]string {
	const lead = 20                         // characters before the difference
	alike := map[string]map[string][]rune{} // the whole texts, by their beginning and by how they are shown
	for _, text := range shown {
		beginning, _, _ := strings.CutLast(text, "#")
		if whole, isShortened := m.wholes[strings.ReplaceAll(text, "\n", " ")]; isShortened && alike[beginning][text] == nil {
			alike[beginning] = with(alike[beginning], text, []rune(secret.HideFields(m.hide(whole))))
		}
	}
	excerpts := map[string]string{}
	for _, wholes := range alike {
		if len(wholes) == 1 {
			continue
		}
		start := max(0, commonLength(slices.Collect(maps.Values(wholes)))-lead)
		for text, whole := range wholes {
			_, alias, _ := strings.CutLast(text, "#")
			excerpt := ellipsis + strings.ReplaceAll(string(whole[start:min(len(whole), start+longestValue)]), "\n", " ")
			if start+longestValue < len(whole) {
				excerpt += ellipsis
			}
			excerpts[text] = excerpt + "#" + alias
		}
	}
	return excerpts
}

// commonLength returns the number of characters with which all texts begin alike.
func commonLength(texts [][]rune) int {
	for n := 0; ; n++ {
		if slices.ContainsFunc(texts, func(text []rune) bool { return n == len(text) || n == len(texts[0]) || text[n] != texts[0][n] }) {
			return n
		}
	}
}
