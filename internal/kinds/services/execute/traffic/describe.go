package traffic

import (
	"cmp"
	"hash/crc32"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
)

// cutOff matches the end of a key that a script computes, or that a name has lost.
var cutOff = regexp.MustCompile(`[^:/]*…$`)

func patternOf(key string) string { return contents.Pattern(cutOff.ReplaceAllString(key, "*")) }

// describe gives a call the facts of its request. Keys become patterns, as in the changes of the stores.
func describe(c *servicelog.Call, m protocol.Message, hide func(string) string) {
	f, objectOf := m.Facts, patternOf
	if c.IsSQL() {
		objectOf = func(table string) string { return table }
	}
	objects := func(names []string) (all []string) {
		for _, name := range names {
			if !slices.Contains(all, objectOf(name)) {
				all = append(all, objectOf(name))
			}
		}
		return all
	}
	c.Objects, c.Shape = objects(f.Objects.List()), m.Shape
	c.Facts = servicelog.Facts{Does: f.Does, Written: objects(f.Written.List()), Below: f.Below.List(), Counter: objectOf(f.Counter), Expiry: f.Lease, Form: uint32(f.Form>>32 ^ f.Form)}
	c.Tested, c.Matched, c.Moved = f.Tested.List(), f.Matched.List(), f.Moved.List()
	c.Sought, c.Origin = f.Sought.List(), f.Origin
	keys := string(f.Objects)
	if c.Protocol == "gRPC" { // etcd's locks have a key for each contender
		m.Text = label.NameOf([]byte(strings.Join(append([]string{m.Name}, c.Objects...), " ")))
		keys = strings.Join(c.Objects, " ")
	} else if c.Protocol == "HTTP" {
		keys = m.Name
	}
	c.Keys = crc32.ChecksumIEEE([]byte(hide(keys)))
	c.Interpret()
	name(c, m)
	c.Command = hide(c.Command)
}

var (
	firstTable = regexp.MustCompile(`(?i)(?:\b(?:FROM|JOIN|INTO|TABLE)|(?:^|[(;)] ?)UPDATE) (?:IF (?:NOT )?EXISTS )?(?:ONLY )?(?:\w+\.)?(\w+)`)
	// cutToken matches most of a token in a long key. A secret that has lost its end would not be masked.
	cutToken = regexp.MustCompile(`([^\s:/]{6})[^\s:/]{10,}…`)
)

// name sets the texts of a call. Stored stories name a call by its Command, so that must come from the same texts as ever.
func name(c *servicelog.Call, m protocol.Message) {
	c.Name, c.Text = m.Name, cmp.Or(m.Text, m.Name)
	words := strings.Fields(c.Name)
	switch {
	case c.IsSQL():
		if words = words[:1]; firstTable.MatchString(c.Name + "; " + c.Text) {
			words = append(words, firstTable.FindStringSubmatch(c.Name + "; " + c.Text)[1])
		}
	case c.Protocol == "RESP":
		words = nameKeys(c, words[0], words[1:])
	case c.Protocol == "":
		words = []string{"message"}
	case c.Protocol != "gRPC":
		words = strings.Fields(contents.Pattern(strings.ReplaceAll(c.Name, "…", "*")))
	}
	c.Command = strings.Join(words, ":")
}

// nameKeys names a script by its commands and keys. It returns the words of the Command of any call to Redis.
func nameKeys(c *servicelog.Call, verb string, arguments []string) []string {
	if strings.HasPrefix(verb, "EVAL") {
		arguments = arguments[min(1, len(arguments)):]
		if _, steps, known := strings.Cut(c.Text, " {"); !known {
			c.Name = strings.Join(append([]string{"script"}, arguments[:min(2, len(arguments))]...), " ")
		} else {
			var verbs []string
			for step := range strings.SplitSeq(strings.TrimSuffix(steps, "}"), "; ") {
				verbs = append(verbs, strings.Fields(step)[0])
			}
			c.Name = strings.Join(append([]string{"script", strings.Join(slices.Compact(verbs), "+")}, arguments...), " ")
			if len(arguments) == 0 {
				arguments = c.Objects
			}
		}
	}
	c.Name, c.Text = cutToken.ReplaceAllString(c.Name, "$1…"), cutToken.ReplaceAllString(c.Text, "$1…")
	words := []string{strings.TrimSuffix(verb, "SHA")}
	if len(arguments) > 0 {
		words = append(words, patternOf(arguments[0]))
	}
	return words
}
