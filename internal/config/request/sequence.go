package request

import (
	"cmp"
	"context"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"
)

// This file sends several recorded requests as one client does: each with the ids and cookies of the earlier answers.

// Answered is what a recording keeps of an answer.
type Answered struct {
	Location string   `json:",omitempty"`
	Cookies  []string `json:",omitempty"` // each as NAME=VALUE
	Body     string   `json:",omitempty"` // only the beginning
}

// AnsweredBy returns the parts of an answer that a client may use in its next request.
func AnsweredBy(header http.Header, body string) Answered {
	a := Answered{Location: header.Get("Location"), Body: body}
	for _, line := range header.Values("Set-Cookie") {
		cookie, _, _ := strings.Cut(line, ";")
		a.Cookies = append(a.Cookies, cookie)
	}
	return a
}

// Source is the place of a value in an answer.
type Source struct {
	field  string // the name of a field of JSON, or ""
	before string // otherwise, the text before the value
}

var leadingID = regexp.MustCompile(`^[\w-]+`)

// text returns where a value outside JSON is looked for.
func (a Answered) text() string { return "Location: " + a.Location + "\n" + a.Body }

// Find returns the place of a value in the answer. If several JSON fields have the value, Find prefers a field whose
// [Field.Word] comes early in words, and then the least nested field.
func (a Answered) Find(value string, words ...string) (_ Source, found bool) {
	fields := slices.DeleteFunc(jsonFields(a.Body), func(f Field) bool { return f.IsKey || f.Value != value })
	rank := func(f Field) int {
		if i := slices.Index(words, f.Word()); i >= 0 {
			return i
		}
		return len(words)
	}
	if len(fields) > 0 {
		best := slices.MinFunc(fields, func(x, y Field) int {
			return cmp.Or(rank(x)-rank(y), strings.Count(x.Name, ".")-strings.Count(y.Name, "."))
		})
		return Source{field: best.Name}, best.Name != ""
	}
	match := regexp.MustCompile(`([^\d\n]{0,24}[/="'])` + regexp.QuoteMeta(value) + `(?:[^\w-]|$)`).FindStringSubmatch(a.text())
	if match == nil {
		return Source{}, false
	}
	source := Source{before: match[1]}
	return source, a.valueAt(source) == value
}

// valueAt returns "" if the answer has nothing at s.
func (a Answered) valueAt(s Source) string {
	if s.field == "" {
		_, rest, _ := strings.Cut(a.text(), s.before)
		return leadingID.FindString(rest)
	}
	for _, f := range jsonFields(a.Body) {
		if f.Name == s.field && !f.IsKey {
			return f.Value
		}
	}
	return ""
}

// Step is a request in a sequence.
type Step struct {
	Recorded
	Status   int // of the recorded answer
	Location string
	Carries  []Carry
}

// Carry fills a field of a step from the answer to an earlier step.
type Carry struct {
	Step   int
	Source Source
	Field  int // an index into the step's [Recorded.Fields]
}

// Sequence returns the request that sends steps one after another. It ends at the first step that is not accepted as
// in the recording, and its response is that of the last step that was sent. Its title has path.
func Sequence(path string, steps []Step) Request {
	r := steps[len(steps)-1].Request(path)
	r.steps = steps
	return r
}

func (c *Client) sendSteps(ctx context.Context, steps []Step, host string) (last Response, err error) {
	var answers []Answered
	for _, step := range steps {
		filled, ok := step.after(answers)
		if !ok {
			last.Stopped = true
			return last, nil
		}
		began := time.Now()
		last, err = c.Send(ctx, filled.Request(""), host, Values{})
		last.LastStep = began
		if err != nil {
			return last, err
		}
		if !step.isAcceptedBy(last) {
			last.Stopped = true
			return last, nil
		}
		answers = append(answers, AnsweredBy(last.Header, last.Body))
	}
	return last, nil
}

// after returns the step with the values and the cookies of earlier answers. ok is false if an answer lacks a value.
func (s Step) after(answers []Answered) (_ Recorded, ok bool) {
	fields := s.Fields()
	var edits []Edit
	for _, carry := range s.Carries {
		value := answers[carry.Step].valueAt(carry.Source)
		if value == "" {
			return Recorded{}, false
		}
		edits = append(edits, Edit{Field: fields[carry.Field], Value: value})
	}
	filled := s.With(edits...)
	for _, a := range answers {
		filled = filled.WithCookies(a.Cookies)
	}
	return filled, true
}

// generatedPart matches the parts of an address that may differ from run to run.
var generatedPart = regexp.MustCompile(`[?#].*|^\w+://[^/]*|[\w-]*\d[\w-]*|[\w-]{16,}`)

// isAcceptedBy reports whether a response has the recorded class of status, and leads to the same kind of page.
// A form is often refused with a redirect to another page, or with the form again.
func (s Step) isAcceptedBy(r Response) bool {
	page := func(location string) string { return generatedPart.ReplaceAllString(location, "") }
	redirectsAlike := r.Status/100 != 3 || page(r.Header.Get("Location")) == page(s.Location)
	return r.Status/100 == s.Status/100 && redirectsAlike
}
