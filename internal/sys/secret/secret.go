// Package secret keeps passwords and tokens out of everything that lockcheck writes.
package secret

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Mask stands in for a secret.
const Mask = "xxxxx"

var (
	keyWords = []string{
		"apikey", "api-key", "api_key", "accesskey", "access-key", "access_key",
		"secretkey", "secret-key", "secret_key", "accountkey", "account-key", "account_key",
	}
	// words are the endings of the names of flags, parameters, headers and variables that hold secrets.
	words   = append([]string{"password", "passwd", "passphrase", "pass", "pwd", "secret", "token", "auth", "credentials", "accesssignature"}, keyWords...)
	anyWord = `(?:` + strings.Join(words, "|") + `)`

	// public matches what stands in the place of a secret and is none: a placeholder, a switch, or what
	// a shell or SQL fills in.
	public = regexp.MustCompile(`^(?:\{(?:data\.)?password\}|\{\{[\w\s$%.*\[\]-]*\}*|(?i:true|false|yes|no|on|off|none|null|trust)|\?|` +
		`\$(?:\{\w+\}|[A-Z\d]*(?:_|PASS|PW|TOKEN|SECRET|KEY|AUTH)[A-Z\d_]*|\d|\(.*)?|)$`)
)

// replacer returns what takes the place of a secret.
type replacer func(secret string) string

func mask(value string) string {
	if public.MatchString(value) || strings.TrimRight(value, ",)]}") == Mask {
		return value
	}
	return Mask
}

// distinctive is the length from which a secret is unlikely to be part of another word.
const distinctive = 8

// Set holds known secrets. The zero value knows none, and still hides those that a text gives
// away by their form.
type Set struct{ values []string } // the longest first, because one may contain another

// Find returns the secrets in arguments or URLs, and in environment variables (NAME=VALUE). An
// argument may be a shell script. If it has $NAME in the place of a secret, that variable is one.
func Find(args, environ []string) Set {
	var s Set
	add := func(value string) {
		decoded, _ := url.PathUnescape(value) // "" if the value is not encoded
		// What seems to be a part of the value may be further settings, as in "password=a;user=b".
		first := ""
		if i := strings.IndexAny(value, "&;,"); i >= distinctive || i > 0 && strings.Contains(value[i:], "=") {
			first = value[:i]
		}
		for _, v := range []string{value, decoded, first} {
			if quoted := strconv.Quote(v); v != Mask && !public.MatchString(v) {
				s.values = append(s.values, v, url.QueryEscape(v), quoted[1:len(quoted)-1])
			}
		}
	}
	var found []string
	replaceInArgs(args, func(value string) string {
		found = append(found, value)
		if name, ok := strings.CutPrefix(value, "$"); ok {
			for _, variable := range slices.Concat(args, environ) {
				if v, ok := strings.CutPrefix(variable, strings.Trim(name, "{}")+"="); ok {
					found = append(found, v)
				}
			}
		}
		return value
	})
	replaceInArgs(environ, func(value string) string {
		if len(value) >= distinctive && !strings.HasPrefix(value, "/") { // not a switch or a path, as in NO_AUTH=1 or PWD=/home
			found = append(found, value)
		}
		return value
	})
	for _, value := range found {
		if !slices.ContainsFunc(found, func(whole string) bool { return isFirstWord(value, whole) }) {
			add(value)
		}
	}
	return Union(s)
}

// Union returns the secrets of all sets.
func Union(sets ...Set) Set {
	var all []string
	for _, s := range sets {
		all = append(all, s.values...)
	}
	slices.SortFunc(all, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	return Set{slices.Compact(all)}
}

// Without returns the set without the values for which a function returns true.
func (s Set) Without(harmless func(value string) bool) Set {
	return Set{slices.DeleteFunc(slices.Clone(s.values), harmless)}
}

// With returns the set together with the forms in which its values may appear.
func (s Set) With(forms func(value string) []string) Set {
	var more Set
	for _, v := range s.values {
		more.values = append(more.values, forms(v)...)
	}
	return Union(s, more)
}

// isFirstWord reports whether a value is only the beginning of a passphrase. Quoted text is also read
// as a script, in which the value ends too early.
func isFirstWord(value, whole string) bool {
	rest, ok := strings.CutPrefix(whole, value)
	return ok && strings.IndexAny(rest, ` '`) == 0 && !strings.Contains(rest, "=")
}

// Hide masks the secrets in a text. It masks a short known secret only as a whole word.
func (s Set) Hide(text string) string {
	for _, v := range s.values {
		text = hide(text, v)
	}
	return replaceInText(s.hideCut(text), mask)
}

func hide(text, value string) string {
	if len(value) >= distinctive {
		return strings.ReplaceAll(text, value, Mask)
	}
	return hideBetween(text, `[^\pL\d]|\\[nrt]`, value, `[^\pL\d]`)
}

// hideBetween masks a value wherever its neighbours match two patterns, or the text ends.
func hideBetween(text, before, value, after string) string {
	if !strings.Contains(text, value) {
		return text
	}
	word := regexp.MustCompile(`(^|` + before + `)` + regexp.QuoteMeta(strings.ToValidUTF8(value, "\uFFFD")) + `($|` + after + `)`)
	for range 2 { // two neighbours share the character between them
		text = word.ReplaceAllString(text, "${1}"+Mask+"${2}")
	}
	return text
}

var plainWord = regexp.MustCompile(`^[a-z]+$`)

// HideArgs masks the known secrets in the arguments of a command, and those that [Args] finds. A
// known secret such as "postgres" stays where it is part of a path, a scheme or another name.
func (s Set) HideArgs(args []string) []string {
	hidden := Args(args)
	for i := range hidden {
		for _, v := range s.values {
			if plainWord.MatchString(v) {
				hidden[i] = hideBetween(hidden[i], `[\s"'=:>]`, v, `[\s"'@,;&|)\\]`)
			} else {
				hidden[i] = hide(hidden[i], v)
			}
		}
	}
	return hidden
}

// HideScript is [Set.HideArgs] for a shell script or a command line.
func (s Set) HideScript(script string) string { return s.HideArgs([]string{"-c", script})[1] }
