package settings

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// braces matches a name in braces, with the character before it if that gives the braces another
// meaning: ${x} in the shell, %{x} in curl, #{x} in Ruby, {{x}} in templates, and our own escape, \{x}.
var braces = regexp.MustCompile(`([$%#{\\]?)\{([A-Za-z][\w.-]*)\}`)

// Placeholders returns the names of the placeholders in some texts.
func Placeholders(texts ...string) (names []string) {
	for _, m := range braces.FindAllStringSubmatch(strings.Join(texts, " "), -1) {
		if m[1] == "" {
			names = append(names, m[2])
		}
	}
	return names
}

// Expand replaces the placeholders in a text. ok is false if one of them has no value.
func Expand(text string, values map[string]string) (_ string, ok bool) {
	ok = true
	return braces.ReplaceAllStringFunc(text, func(match string) string {
		m := braces.FindStringSubmatch(match)
		if m[1] != "" {
			return strings.TrimPrefix(match, `\`)
		}
		value, known := values[m[2]]
		ok = ok && known
		return value
	}), ok
}

// UnknownPlaceholder returns the error for a placeholder that is not among the known ones.
func UnknownPlaceholder(name string, known []string) error {
	return fmt.Errorf(`unknown placeholder {%s}%s (if the braces are not meant for lockcheck, write \{%[1]s})`, name, registry.Hint(name, known))
}
