package secret

import (
	"cmp"
	"encoding/json"
	"html"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

const fieldWords = `(?:token|session|salt|hash|\b(?:auth|bearer|pass|jwt|t?otp|mfa|pin|sid|[cx]srf|cv[cv]|ssn|iban|signature))`

var (
	wordBreak = regexp.MustCompile(`([a-z])([A-Z])|[^A-Za-z]+`)
	// secretField matches the words in the name of a field that holds a secret.
	secretField = regexp.MustCompile(`passw|pass ?(?:phrase|code)|pwd|secret|credential|cookie|authorization|` +
		`(?:api|access|private|account|signing|encryption|master|license) ?key|(?:card|\bcc) ?(?:number|num|no)$|` +
		`(?:security|verification|recovery|backup) ?codes?$|` + fieldWords + `(?: ?(?:id|key|value|code|digest|confirm(?:ation)?))?$`)
	// doubtfulField matches names such as "tokens" and "key". Such a field holds a secret if its value looks generated.
	doubtfulField = regexp.MustCompile(fieldWords + `s?\b|^key$`)
	generated     = regexp.MustCompile(`^[\w.+/=~-]{12,}$`)

	// field matches a name with its value, in JSON, a form or a multipart body. Its first group that has matched is the
	// name, and its last one the value.
	field = regexp.MustCompile(`\bname=(?:"([^"]+)"|([\w.\[\]-]+))(?:\r?\n[\w-]+:[^\r\n]*)*\r?\n\r?\n([^\r\n]+)|` +
		`(?:([\w.\[\]-]+)(?:\\?["'])? ?[:=] ?)(?:"((?:[^"\\\n]|\\.)*)"|\\"([^"\\\n]*)|'([^'\n]*)')|` +
		`([\w.\[\]-]+)\\?["'] ?: ?(\d+)|([\w.%\[\]-]+)=([^\s&;,"'\\]+)`)
	// element matches an element of XML that has only text. Its groups are like those of field.
	element  = regexp.MustCompile(`<(?:[\w.-]+:)?([\w.-]+)(?:\s[^<>]*)?>\s*(?:<!\[CDATA\[(.*?)\]\]>|([^<]*[^<\s]))\s*</`)
	brackets = strings.NewReplacer("%5B", "[", "%5D", "]")
	// cardNumber matches the number in the object of a payment card.
	cardNumber = regexp.MustCompile(`^\d(?: ?\d){13,18}$`)
)

// IsField reports whether a column, a parameter or a path into JSON holds a secret. The name may have any
// spelling, such as api-key, apiKey or auth[token].
func IsField(name, value string) bool {
	name = wordsOf(name)
	return secretField.MatchString(name) || name == "number" && cardNumber.MatchString(value) ||
		doubtfulField.MatchString(name) && generated.MatchString(value) && strings.ContainsAny(value, "0123456789") && strings.ToLower(value) != strings.ToUpper(value)
}

// wordsOf returns the words of a name in lower case, with spaces between them.
func wordsOf(name string) string {
	return strings.ToLower(strings.TrimSpace(wordBreak.ReplaceAllString(name, "$1 $2")))
}

// InFields returns the values of the secret fields in a text, as they are written and as a server reads them.
func InFields(text string) (values []string) {
	replaceInFields(text, func(value string) string {
		ofForm, _ := url.QueryUnescape(value) // "" if the value is not encoded
		var ofJSON string
		_ = json.Unmarshal([]byte(`"`+value+`"`), &ofJSON) // likewise
		values = append(values, value, cmp.Or(ofForm, value), cmp.Or(ofJSON, value), html.UnescapeString(value))
		return value
	})
	return slices.Compact(values)
}

// HideFields masks the values of the secret fields in a text.
func HideFields(text string) string { return replaceInFields(text, mask) }

// HideFieldsAtStart is HideFields for a text of which only the first n characters will be shown. It may drop the rest.
func HideFieldsAtStart(text string, n int) string {
	const shortestField = len("a=b")
	if enough := n/shortestField + 1; len(text) > 16*n && !strings.Contains(text, "</") {
		if fields := field.FindAllStringIndex(text, enough); len(fields) == enough {
			text = text[:fields[enough-1][1]]
		}
	}
	return HideFields(text)
}

// numbering matches the names under which a number is an id or a fencing token.
var numbering = regexp.MustCompile(`(?i)(?:token|id|session)\W*$`)

func replaceInFields(text string, replace replacer) string {
	if strings.Contains(text, "</") {
		text = replaceNamed(element, text, replace)
	}
	if !strings.ContainsAny(text, `="'`) {
		return text
	}
	return replaceNamed(field, text, replace)
}

// replaceNamed replaces the secret values among the matches of pattern, which is field or element.
func replaceNamed(pattern *regexp.Regexp, text string, replace replacer) string {
	return pattern.ReplaceAllStringFunc(text, func(match string) string {
		at := slices.DeleteFunc(pattern.FindStringSubmatchIndex(match), func(i int) bool { return i < 0 })
		name, value := brackets.Replace(match[at[2]:at[3]]), match[at[4]:at[5]]
		const shortest = 3
		if !IsField(name, value) {
			value = replaceInFields(value, replace) // the value may be a URL, a query or JSON itself
		} else if len(value) >= shortest && !(numbering.MatchString(name) && fencingToken.MatchString(value)) {
			value = replace(value)
		}
		return match[:at[4]] + value + match[at[5]:]
	})
}
