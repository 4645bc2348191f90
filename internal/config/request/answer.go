package request

import (
	"errors"
	"net/http"
	"path"
	"regexp"
	"strconv"
	"strings"
)

// Answer says how the stand-in for an outside API answers some calls.
type Answer struct {
	method, pattern string
	Status          int
	Body            string
}

var answerLine = regexp.MustCompile(`(?s)^(?:(?i)(` + methods + `)\s+)?(?:(/\S*)\s+)?([2-5]\d\d)(?:\s+(.*))?$`)

// ParseAnswer reads "[METHOD] [PATH] STATUS [BODY]". In the path, * stands for one segment.
func ParseAnswer(text string) (Answer, error) {
	m := answerLine.FindStringSubmatch(strings.TrimSpace(text))
	if m == nil {
		return Answer{}, errors.New(`expected [METHOD] [PATH] STATUS [BODY], such as POST /charges 201 {"paid": true}`)
	}
	status, _ := strconv.Atoi(m[3]) // it has three digits
	_, err := path.Match(m[2], "")
	return Answer{strings.ToUpper(m[1]), m[2], status, m[4]}, err
}

// Matches reports whether the answer is meant for a call.
func (a Answer) Matches(call *http.Request) bool {
	matches, _ := path.Match(a.pattern, call.URL.Path) // ParseAnswer has checked the pattern
	return (a.method == "" || a.method == call.Method) && (a.pattern == "" || matches)
}
