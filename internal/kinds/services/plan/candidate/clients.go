package candidate

import (
	"net/http"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/rows"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file lets two clients send a sequence. Each client's steps are one request, so that serial runs and stories
// treat a sequence like any other request.

// Contest says what the two sequences of a sample compete for.
type Contest struct {
	// Checks has the sample's requests without their last steps.
	Checks []*routes.Request
	// MayRunOut is true if repeats of the sequence may use something up.
	MayRunOut bool

	table  string
	byRead bool // the check is a read
}

// IsLost reports whether a sequence was refused for what the two compete for. The calls of s must be those of the step
// that was sent last. A refusal that never looks at the table has another reason, such as an empty cart.
func (c *Contest) IsLost(s Shot) bool {
	looked := slices.ContainsFunc(s.Calls, func(call *servicelog.Call) bool { return call.Uses(c.table) })
	missesPage := c.byRead && s.Status == http.StatusNotFound
	isDeliberate := isRefusal(s.Status) || s.Status < http.StatusBadRequest
	wasRefused := s.Failure != "" && isDeliberate
	return wasRefused && looked && !missesPage
}

// isRefusal reports whether a status refuses a request for another reason than its credentials or its rate.
func isRefusal(status int) bool {
	others := []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusTooManyRequests}
	return status/100 == 4 && !slices.Contains(others, status)
}

// samplesOfSequence returns the samples with two different clients, and then those with one client twice.
// One client does not compete with itself for a row that it merely takes: it would only repeat its request.
func (d *deriver) samplesOfSequence(s sequence) (samples []Sample) {
	var twice []Sample
	for _, setUp := range d.setUps(s) {
		steps := slices.Concat(setUp, s.steps)
		if other := d.senders.otherClient(steps[0].Request); other != nil {
			samples = append(samples, d.withClient(d.sampleOf(s, steps, other), steps, other))
		}
		if s.stake.kind != takesRow {
			twice = append(twice, d.sampleOf(s, steps, nil))
		}
	}
	return append(samples, twice...)
}

// sampleOf returns the sample in which the recorded client and other send steps. Without other, the first sends both.
func (d *deriver) sampleOf(s sequence, steps []*rows.Use, other *routes.Request) Sample {
	var titles []string
	var own, others []request.Step
	for i, u := range steps {
		titles = append(titles, u.Route)
		step := request.Step{Recorded: u.Recorded, Status: u.Status, Location: u.Answer.Location}
		for _, c := range carriesInto(u, steps[:i]) {
			step.Carries = append(step.Carries, c.Carry)
		}
		own = append(own, step)
		if other != nil && u.Sender() != "" {
			step.Recorded = d.senders.sendAs(step.Recorded, other)
		}
		others = append(others, step)
	}
	change := "each client sent " + strings.Join(titles, ", then ")
	if other == nil {
		change += "; both had the same credentials"
	} else {
		change += "; one had the credentials of another client of the tests"
	}
	write := s.write()
	label := s.check().Route + " then " + write.Route
	last := len(steps) - 1
	return Sample{
		Requests: []*routes.Request{write.Sequence(own, label, ""), write.Sequence(others, label, change)},
		Data:     steps[0].Request,
		Contest: &Contest{
			Checks:    []*routes.Request{steps[last-1].Sequence(own[:last], "", ""), steps[last-1].Sequence(others[:last], "", "")},
			MayRunOut: s.stake.kind != takesRow,
			table:     s.stake.row.Table,
			byRead:    s.check().IsRead(),
		},
	}
}

// withClient returns s with data in which the sender of other exists. If that is later data, steps are taken out of it.
func (d *deriver) withClient(s Sample, steps []*rows.Use, other *routes.Request) Sample {
	if other.Index > s.Data.Index {
		s.Data = other
		s.Undo = d.undoable(steps, other)
	}
	return s
}

// undoable returns the steps before until, the latest first. It returns nil if another request has changed their rows.
func (d *deriver) undoable(steps []*rows.Use, until *routes.Request) (undo []*routes.Request) {
	changed := map[string]bool{}
	for _, r := range d.catalog.Requests[steps[0].Index:until.Index] {
		if slices.ContainsFunc(steps, func(u *rows.Use) bool { return u.Request == r }) {
			undo = slices.Insert(undo, 0, r)
			for _, row := range r.Rows {
				changed[row] = true
			}
		} else if slices.ContainsFunc(r.Rows, func(row string) bool { return changed[row] }) {
			return nil
		}
	}
	return undo
}

// carry is a value that a step has got from an earlier answer.
type carry struct {
	request.Carry
	isToken bool // it is no key of a row, but a long value such as a signed quote
}

// carriesInto returns the fields of u that have an id or a token from the answer to one of earlier.
func carriesInto(u *rows.Use, earlier []*rows.Use) (all []carry) {
	const shortestToken = 16
	for i, f := range u.Fields() {
		name := slices.IndexFunc(u.Names, func(n rows.Name) bool { return n.Field.Is(f) && !n.Doubtful })
		for j, step := range earlier {
			words := []string{f.Word()}
			isNewID := name >= 0 && step.Created(u.Names[name].Row)
			if isNewID {
				words = append(words, u.Names[name].Column)
			}
			wasSent := strings.Contains(step.Target, f.Value) || strings.Contains(step.Beginning(), f.Value)
			isLong := len(f.Value) >= shortestToken && !f.IsKey
			isToken := name < 0 && isLong && !wasSent
			if !isNewID && !isToken {
				continue
			}
			if source, found := step.Answer.Find(f.Value, words...); found {
				all = append(all, carry{Carry: request.Carry{Step: j, Source: source, Field: i}, isToken: isToken})
				break
			}
		}
	}
	return all
}
