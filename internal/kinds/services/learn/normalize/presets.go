package normalize

import (
	_ "embed"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// preset lists the tables or keys in which a queue library keeps its bookkeeping. In Signs and Names, * matches any text.
type preset struct {
	Library  string
	Signs    []string // a program uses the library if it fills or polls one of these tables, keys or channels
	Names    []string
	Expiring []expiringKey

	signs, names *regexp.Regexp // compiled from Signs and Names
}

// expiringKey describes Redis keys that have no fixed prefix, such as the heartbeat HOST:PID:NONCE of Sidekiq.
// An application's keys may have similar names, so the contents must fit too.
type expiringKey struct {
	Key, Member string // regular expressions for the whole key, and for the whole field of a hash
	Mentions    string // a part of the value, or of a name in its JSON

	key, member *regexp.Regexp
}

func (k expiringKey) matches(c contents.Change) bool {
	row := c.New
	if row == nil {
		row = c.Old
	}
	if !c.Expires || !k.key.MatchString(row[contents.KeyColumn]) || !k.member.MatchString(row[contents.MemberColumn]) {
		return false
	}
	for name, value := range row {
		if strings.Contains(name, k.Mentions) || strings.Contains(value, k.Mentions) {
			return true
		}
	}
	return false
}

//go:embed presets.json
var presetFile []byte

var presets = sync.OnceValue(func() (all []preset) {
	if err := json.Unmarshal(presetFile, &all); err != nil {
		panic(err)
	}
	for i, p := range all {
		all[i].signs = anyOf(p.Signs...)
		all[i].names = anyOf(p.Names...)
		for j, k := range p.Expiring {
			p.Expiring[j].key = regexp.MustCompile("^(?:" + k.Key + ")$")
			p.Expiring[j].member = regexp.MustCompile("^(?:" + k.Member + ")$")
		}
	}
	return all
})

func (p preset) owns(table string) bool { return p.names.MatchString(table) }

func (p preset) ownsExpiring(c contents.Change) bool {
	return slices.ContainsFunc(p.Expiring, func(k expiringKey) bool { return k.matches(c) })
}

// reason returns the words with which a report explains that the preset's tables were left out.
func (p preset) reason() string { return "preset " + p.Library }

// presetsFor returns the presets that have a sign among tables.
func presetsFor(tables ...string) []preset {
	var found []preset
	for _, p := range presets() {
		if slices.ContainsFunc(tables, p.signs.MatchString) {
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
