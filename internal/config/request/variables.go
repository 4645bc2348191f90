package request

import (
	"crypto/rand"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// variable matches {{name}}, ${name}, $name and {name}.
var variable = regexp.MustCompile(`\{\{\s*\$?[\w.-]+\s*\}\}|\$\{[\w.-]+\}|\$[A-Za-z_]\w*|\{[A-Za-z][\w.-]*\}`)

// Expand replaces the variables that have a value, and leaves the others: in a body, they may be GraphQL.
// {{$uuid}} and {{$timestamp}} get a new value each time.
func Expand(text string, values map[string]string) string {
	return variable.ReplaceAllStringFunc(text, func(match string) string {
		name := strings.Trim(match, "{} \t")
		switch value, known := values[strings.TrimLeft(name, "${")]; {
		case known:
			return value
		case !strings.HasPrefix(match, "{{"):
		case name == "$uuid" || name == "$guid" || name == "$random.uuid":
			return newUUID()
		case name == "$timestamp":
			return strconv.FormatInt(time.Now().Unix(), 10)
		}
		return match
	})
}

// newUUID returns a random UUID. A library for that would enter the go.mod of everyone who imports locktest.
func newUUID() string {
	b := make([]byte, 16)
	rand.Read(b)
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80 // version and variant
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// Unknown returns the first variable without a value in an HTTP request, or "". In a body or a query,
// $name and {name} count only in capitals, because GraphQL and OData have them too.
func (r Request) Unknown(values map[string]string) string {
	if r.Script != "" {
		return ""
	}
	for _, match := range variable.FindAllString(r.String(), -1) {
		meant := strings.HasPrefix(match, "{{") || strings.HasPrefix(match, "${") || match == strings.ToUpper(match) ||
			strings.Contains(fmt.Sprint(r.Title(), r.Headers), match)
		if meant && Expand(match, values) == match {
			return match
		}
	}
	return ""
}

// credential matches a header that carries secrets, or curl's option for cookies. Its last group is the value.
var credential = regexp.MustCompile(`(?i)(?:\b([\w-]*(?:authorization|cookie|key|token|secret|signature|session(?:-?id)?)): *|\s(?:-b|--cookie) +['"])([^'"\n]+)`)

// Credentials returns the secrets in the headers of some requests, as arguments for secret.Find.
func Credentials(texts ...string) (args []string) {
	for _, m := range credential.FindAllStringSubmatch(strings.Join(texts, "\n"), -1) {
		if strings.Contains(strings.ToLower(m[1]), "idempoten") {
			continue
		}
		for part := range strings.SplitSeq(m[2], ";") {
			part = strings.TrimRight(part, "= ")
			const shortest = 6 // shorter values are settings, such as lang=en
			if value := part[strings.LastIndexAny(part, "= ")+1:]; len(value) >= shortest && !variable.MatchString(value) {
				args = append(args, "password="+value)
			}
		}
	}
	return args
}
