package moves

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
)

// A correct lock may reject some names, and may hold only so many locks at a time. This file finds those limits by
// calls that no rule judges, so that a program stays within them.

// nameKind is a way to name locks.
type nameKind struct {
	name   string
	format string // of the end of a name, with the lock's number
}

// nameKinds begins with the plain names. No name is a folder of another, because some locks take that for a hierarchy.
var nameKinds = []nameKind{
	{"", "-%d"},
	{"path", "/eu/%d/job"},
	{"tagged", ":{%d}:eu"},
	{"spaced", " order %d (eu)"},
	{"unicode", "-Bestellung-ü-注文-%d"},
	{"long", "-" + strings.Repeat("x", 140) + "-%d"},
}

// findNameKind returns the kind with a name, or nil.
func findNameKind(name string) *nameKind {
	if i := slices.IndexFunc(nameKinds, func(k nameKind) bool { return k.name == name }); i >= 0 {
		return &nameKinds[i]
	}
	return nil
}

// keyNames returns the names of the program's locks. They are plain ones if the client rejects the wanted kind.
func (r *program) keyNames(stem string) (names []string) {
	kind := findNameKind(r.Names)
	if kind.name != "" {
		sample := stem + "r" + fmt.Sprintf(kind.format, r.Keys)
		if taken, why := r.rehearse([]string{sample}); taken == 0 {
			r.limits.Rejected = append(r.limits.Rejected, Rejection{kind.name, r.quote(why)})
			record.Remark(r.stage.Events, fmt.Sprintf("the client rejects %s names, so the program has plain ones: %s", kind.name, r.quote(why)))
			kind = &nameKinds[0]
		}
	}
	for n := range r.Keys {
		names = append(names, stem+fmt.Sprintf(kind.format, n))
	}
	return names
}

// rehearseHolds returns how many locks each process may hold or ask for at a time. The limit may be the server's, so
// one client must be able to hold those of two processes.
func (r *program) rehearseHolds(stem string) int {
	holds := min(r.Holds, r.Keys*len(r.cast))
	if holds == 1 {
		return 1
	}
	var keys []string
	for n := range min(2*holds, max(holds, mostRehearsed)) {
		keys = append(keys, fmt.Sprintf("%sh-%d", stem, n))
	}
	taken, _ := r.rehearse(keys)
	if taken < len(keys) {
		holds = max(1, taken/2)
		r.limits.Holds = holds
	}
	return holds
}

// mostRehearsed is more than a server's usual limit of connections.
const mostRehearsed = 128

// rehearse lets the first client take locks until one is not granted, and then release them. It returns how many the
// client has got, and what the client has said about the next one.
func (r *program) rehearse(keys []string) (taken int, why string) {
	for _, key := range keys {
		answer := r.rehearseCall(history.Acquire, key)
		if answer.Type != history.OK {
			why = cmp.Or(answer.Error, "no reason")
			break
		}
		taken++
	}
	for _, key := range keys[:taken] {
		r.rehearseCall(history.Release, key)
	}
	return taken, why
}

func (r *program) rehearseCall(f, key string) client.Response {
	if r.stopped() {
		return client.Response{}
	}
	limit := 3 * checker.HangLimit(0) // a pool may let a caller wait for 30 s
	ctx, cancel := context.WithTimeout(r.ctx, limit)
	defer cancel()
	answer, err := r.stage.Client(r.cast[0].name).Rehearse(ctx, client.Request{F: f, Key: key})
	if err != nil {
		r.fail(record.Inconclusive(fmt.Errorf("while %s took locks before the program: %w", r.cast[0].name, err)))
	}
	return answer
}

// Limits is what programs have found that a lock cannot do.
type Limits struct {
	Holds    int         `json:"holds,omitempty"` // how many locks a process may hold at a time; 0 if no program reached that limit
	Rejected []Rejection `json:"rejected,omitempty"`
}

// Rejection is a kind of name that a lock does not take.
type Rejection struct {
	Names string `json:"names"`
	Why   string `json:"why"`
}
