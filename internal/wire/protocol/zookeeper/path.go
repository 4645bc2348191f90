package zookeeper

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

// sequenceDigits is the length of the number that the server appends to the name of a sequential node.
const sequenceDigits = 10

var (
	// uuid matches a UUID with or without dashes. The group is enough to tell contenders apart.
	uuid = regexp.MustCompile(`([[:xdigit:]]{6})[[:xdigit:]]{2}(?:-?[[:xdigit:]]{4}){3}-?[[:xdigit:]]{12}`)
	// varying matches UUIDs, sequence numbers and decimal session ids.
	varying = regexp.MustCompile(uuid.String() + `[[:xdigit:]]*|\d{10,}`)
)

// labelAt returns the label of a message about a node. Only the Text tells apart the nodes of different attempts. The
// path is one word in all forms.
func labelAt(verb string, node []byte, options string) label.Label {
	path := strings.ReplaceAll(string(node), " ", "%20")
	spell := func(path string) string { return strings.TrimSpace(verb + " " + cmp.Or(path, "?") + " " + options) }
	steady := varying.ReplaceAllString(path, label.Ellipsis)
	masked := label.AppendMasked(nil, []byte(path))
	l := label.Label{Name: label.NameOf([]byte(spell(steady))), Shape: label.ShapeOf([]byte(spell(string(masked))))}
	if text := spell(uuid.ReplaceAllString(path, "${1}"+label.Ellipsis)); text != l.Name {
		l.Text = label.TextOf(text)
	}
	return l
}

// sequenceOf returns the sequence number with which a name ends.
func sequenceOf(name []byte) (n int, ok bool) {
	if len(name) < sequenceDigits {
		return 0, false
	}
	digits := name[len(name)-sequenceDigits:]
	n, err := strconv.Atoi(string(digits))
	return n, err == nil && scan.All(digits, scan.IsDigit)
}
