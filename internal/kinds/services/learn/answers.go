package learn

import (
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// Succeeded is the status of a run or a shell command that has not failed.
const Succeeded = "exit status 0"

var noAnswer = servicelog.Answer{Outcome: servicelog.Unknown, Status: servicelog.NoAnswer}

// Answers decides what a reply promises: that the request is done, that it was refused, or nothing.
// It also decides which fields of a body are compared.
type Answers struct {
	patterns []pattern // by request; empty until there is a serial run
	changes  replyCache[contents.Change]
	outlines replyCache[string] // must be cleared when the filter has changed

	config *program.Config
	rules  rules
	known  *Knowledge
	filter *normalize.Filter
	roles  roles
	hide   func(string) string
}

// Read returns a clone of run in which each request has its answer.
func (a *Answers) Read(run Run) Run {
	calls := a.roles.interpret(run.Calls)
	run.Requests = slices.Clone(run.Requests)
	for i := range run.Requests {
		a.set(&run.Requests[i], calls)
	}
	return run
}

func (a *Answers) readAll(runs []Run) (all []Run) {
	for _, run := range runs {
		all = append(all, a.Read(run))
	}
	return all
}

func (a *Answers) set(r *Request, calls servicelog.Calls) {
	if r.Reply.Lost {
		r.Answer = noAnswer
		return
	}
	a.rules.answer(a, r, calls)
}

// setForService sets the answer of a request to a service. A successful status still counts as a refusal if the body
// is unlike each body that came with an effect. For example, 200 {"sold_out": true} refuses if sales answer {"seat": 7}.
func (a *Answers) setForService(r *Request, _ servicelog.Calls) {
	r.Answer = a.ByStatus(r.Reply)
	if r.Outcome != servicelog.Done || r.Index >= len(a.patterns) {
		return
	}
	successes := a.patterns[r.Index].successes
	if successes != nil && !successes[a.outlineOf(*r)] {
		r.Answer = refusal(r.Answer)
	}
}

// ByStatus returns what reply promises, judged only by its status and by --refused.
func (a *Answers) ByStatus(reply Reply) servicelog.Answer {
	answer := servicelog.Answer{Outcome: servicelog.Done, Status: strconv.Itoa(reply.Code)}
	switch code := reply.Code; {
	case reply.Lost, code < 0 && reply.Exit == "": // a shell pipeline can hide the failure of curl
		answer = noAnswer
	case code >= http.StatusInternalServerError, code == http.StatusRequestTimeout:
		answer.Outcome = servicelog.Unknown
	case code >= http.StatusBadRequest && !reply.Usual:
		answer.Outcome = servicelog.Refused
		return answer
	case reply.Stopped:
		return refusal(answer)
	case reply.Exit != "":
		answer = servicelog.Answer{Outcome: servicelog.Unknown, Status: reply.Exit}
	case code == 0:
		answer.Status = Succeeded
	}
	if a.isNamedRefusal(strings.TrimSpace(reply.Body)) || a.isNamedRefusal(answer.Status) {
		return refusal(answer)
	}
	return answer
}

func refusal(a servicelog.Answer) servicelog.Answer {
	return servicelog.Answer{Outcome: servicelog.Refused, Status: a.Status + " (refused)"}
}

// isNamedRefusal reports whether text matches the pattern that the user gave with --refused.
func (a *Answers) isNamedRefusal(text string) bool {
	if a.config.Refused == "" {
		return false
	}
	found, _ := regexp.MatchString(a.config.Refused, text) // program.Config.Check reports an invalid pattern
	return found
}

// IsUnusual reports whether r counts as refused only because no serial run has a similar body.
func (a *Answers) IsUnusual(r Request) bool {
	return r.Outcome == servicelog.Refused && a.hasFields(r) && !a.patterns[r.Index].seen[a.outlineOf(r)]
}

// errorBody matches the JSON in which services often report an error with the status 200.
var errorBody = regexp.MustCompile(`^\s*\{[^{}]*"(?:ok|success)"\s*:\s*false` +
	`|^\s*\{(?:\s*"data"\s*:\s*null\s*,)?\s*"errors?"\s*:\s*(?:"[^"]|\{\s*"|\[\s*[{"])`)

// FailsAlone reports whether a first try or a preparing request has failed. No serial run exists yet to compare with,
// so a body such as {"ok": false} counts as a failure too. A wrong guess can stop a test, but cannot make it pass.
func (a *Answers) FailsAlone(r Request) bool {
	if a.ByStatus(r.Reply).Outcome != servicelog.Done {
		return true
	}
	return a.config.Refused == "" && !r.Reply.Usual && errorBody.MatchString(r.Reply.Body)
}

// Quote returns the status and the beginning of the body of the reply to r, with secrets masked.
func (a *Answers) Quote(r Request) string {
	const longest = 120
	masked := secret.HideFields(a.hide(r.Reply.Body))
	body := []rune(strings.Join(strings.Fields(masked), " "))
	return strings.TrimSpace(a.ByStatus(r.Reply).ShownStatus() + " " + string(body[:min(len(body), longest)]))
}
