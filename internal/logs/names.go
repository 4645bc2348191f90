package logs

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"
)

// names numbers the names of clients or of locks. The empty name has the number 0.
type names struct {
	nameCase string
	all      []string
	ids      map[string]int32 // by name; also by lower case if that counts as the same name
	capitals map[string]int32 // names with capitals, by their lower case
}

func newNames(nameCase string) *names {
	return &names{nameCase: nameCase, all: []string{""}, ids: map[string]int32{"": 0}, capitals: map[string]int32{}}
}

// id returns the number of a name. Unless the options decide it, a name that differs from an earlier
// one only in case is an error.
func (n *names) id(text []byte) (int32, error) {
	if id, found := n.ids[string(text)]; found {
		return id, nil
	}
	name := string(toUTF8(text))
	if whole, found := strings.CutSuffix(name, ".0"); found && whole != "" && strings.Trim(whole, "0123456789") == "" {
		name = whole // a column of numbers with an empty cell is often saved as floats
	}
	if id, found := n.ids[name]; found {
		return id, nil
	}
	id := int32(len(n.all))
	if lower := strings.ToLower(name); n.nameCase != DistinctNames {
		other, found := n.capitals[lower]
		if !found && lower != name {
			other, found = n.ids[lower]
		}
		switch {
		case found && n.nameCase == SameName:
			n.ids[name] = other
			return other, nil
		case found:
			return 0, fmt.Errorf("%s and %s differ only in case: say with --name-case %s or %s whether they are one name", quote(name), quote(n.all[other]), SameName, DistinctNames)
		case lower != name:
			n.capitals[lower] = id
		}
	}
	n.ids[name], n.all = id, append(n.all, name)
	return id, nil
}

// toUTF8 returns a text with composed accents. Bytes that are not UTF-8 count as Windows-1252, in
// which spreadsheets save CSV.
func toUTF8(text []byte) []byte {
	if !utf8.Valid(text) {
		text, _ = charmap.Windows1252.NewDecoder().Bytes(text)
	}
	return norm.NFC.Bytes(bytes.TrimRight(text, "\x00"))
}
