package normalize

import (
	_ "embed"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// preset names the tables or keys of a queue library. In all its names, * matches any text.
type preset struct {
	Library string
	Sign    string // a program uses the library if it loads or polls this
	Names   []string

	sign, names *regexp.Regexp
}

//go:embed presets.json
var presetFile []byte

var presets = sync.OnceValue(func() (all []preset) {
	if err := json.Unmarshal(presetFile, &all); err != nil {
		panic(err)
	}
	for i, p := range all {
		all[i].sign = regexp.MustCompile("^" + wildcard(p.Sign) + "$")
		all[i].names = regexp.MustCompile("^(?:" + strings.ReplaceAll(wildcard(strings.Join(p.Names, "\n")), "\n", "|") + ")$")
	}
	return all
})

func (p preset) owns(table string) bool { return p.names.MatchString(table) }

// learnPresets leaves out the bookkeeping of the libraries that have some tables or keys as their queue.
func (f *Filter) learnPresets(queues []string) {
	f.books.presets = slices.DeleteFunc(slices.Clone(presets()), func(p preset) bool { return !slices.ContainsFunc(queues, p.sign.MatchString) })
}
