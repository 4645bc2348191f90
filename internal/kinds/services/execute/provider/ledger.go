package provider

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// firstID is far above the usual ids of tables, so that no row has the id of a call by chance.
const firstID = 700001

// The notes about misused idempotency keys.
const (
	noteChanged   = "one idempotency key had two sets of parameters: they differ in %s of %s, so {api} %s"
	noteTwoRoutes = "one idempotency key went to two endpoints: %s and %s. " +
		"{api} carried out both, but Stripe and some other providers refuse the second"
	noteFalseKey = "a field is no idempotency key: {api} knows no provider that takes one in %s of %s. " +
		"Send it in the header Idempotency-Key"
)

// The notes about what the stand-in assumes of the provider.
const (
	noteHonoured = "{api} assumes that the provider honours %s in %s: it did not carry out a repeated call. " +
		"Check that in the provider's documentation"
	noteIgnored   = "{api} takes %s for a call to Stripe, which ignores the header %s. Send the key in " + stripeHeader
	noteKeptError = "{api} takes %s for a call to Stripe, which repeats a 500 for the same idempotency key for 24 hours or more. " +
		"Use a new key once you know that the call had no effect. If you settle such calls later, leave api-error out of --faults"
	noteFreedKey = "{api} assumes that a 500 leaves the idempotency key of %s free: it carried out the retry. " +
		"Some providers repeat the 500 instead"
)

// ledger records the calls that take effect, and deduplicates their repeats. The lock of the API guards it.
type ledger struct {
	// issued counts the ids of all stories. Ids must differ between serial runs, so that the model sees them as generated.
	issued     int
	effects    []*effect
	byIdentity map[string][]*effect // one effect for each route that has had the identity
	latest     *effect              // the effect of the last accepted call, which may have been a repeat
	running    *effect              // the effect that Prolong keeps in progress, or nil
	failed     map[keyUse]bool      // the keys whose first call got an injected error
	notes      []string
}

// keyUse is an idempotency key on a route.
type keyUse struct{ route, key string }

// fail records that c got an injected error. A key that already has an effect keeps it.
func (l *ledger) fail(c call) {
	if c.key == "" || l.originalOf(c) != nil {
		return
	}
	if l.failed == nil {
		l.failed = map[keyUse]bool{}
	}
	l.failed[keyUse{c.route, c.key}] = true
}

func (l *ledger) hasFailed(c call) bool { return l.failed[keyUse{c.route, c.key}] }

// effect is a call that was carried out.
type effect struct {
	call
	id     int
	mocked *reply // the answer of a mock, or nil
}

func (e *effect) asChange() contents.Change {
	row := maps.Clone(e.fields)
	row[IDColumn] = strconv.Itoa(e.id)
	if e.key != "" {
		row[servicelog.KeyedColumn] = "yes"
	}
	return contents.Change{Server: servicelog.API, Table: e.route, Key: []string{IDColumn}, New: row}
}

// submit carries out c, and returns its effect. A repeat gets the effect of the original call, or a refusal if the
// policy of its key demands one. mocked is the answer of a mock to c, or nil.
func (l *ledger) submit(c call, mocked *reply) (accepted *effect, refusal *reply) {
	original := l.originalOf(c)
	if original == nil {
		original = l.carryOut(c, mocked)
	} else if c.assumedKey != "" {
		l.note(noteHonoured, c.assumedKey, c.route)
	}
	if original == l.running && c.refusesOverlap {
		return nil, &reply{status: http.StatusConflict, body: keyInUse}
	}
	if changed := differingFields(original.fields, c.fields); changed != nil {
		names := strings.Join(changed, ", ")
		if c.refusesChange {
			l.note(noteChanged, names, c.route, "refused the second call with 400")
			return nil, &reply{status: http.StatusBadRequest, body: keyChanged}
		}
		l.note(noteChanged, names, c.route, "accepted the second call, and did not carry it out")
	}
	l.latest = original
	return original, nil
}

// originalOf returns the effect that c repeats, or nil.
func (l *ledger) originalOf(c call) *effect {
	for _, e := range l.byIdentity[c.identity()] {
		if e.route == c.route {
			return e
		}
	}
	return nil
}

// carryOut records c as a new effect, and notes any misuse of its key.
func (l *ledger) carryOut(c call, mocked *reply) *effect {
	c.body = nil // an upload may be large, and only a mock needs it
	e := &effect{call: c, id: firstID + l.issued, mocked: mocked}
	l.issued++
	l.effects = append(l.effects, e)

	identity := c.identity()
	others := l.byIdentity[identity]
	if others != nil && c.key != "" && c.refusesChange {
		l.note(noteTwoRoutes, others[0].route, c.route)
	}
	if name := c.falseKey(); name != "" {
		l.note(noteFalseKey, name, c.route)
	}
	if c.ignoredKey != "" {
		l.note(noteIgnored, c.route, c.ignoredKey)
	}
	if l.hasFailed(c) {
		l.note(noteFreedKey, c.route)
	}
	if l.byIdentity == nil {
		l.byIdentity = map[string][]*effect{}
	}
	if identity != "" {
		l.byIdentity[identity] = append(others, e)
	}
	return e
}

func (l *ledger) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(l.notes, text) {
		l.notes = append(l.notes, text)
	}
}

// differingFields returns the sorted names of up to three fields in which the rows differ, or nil.
func differingFields(one, other contents.Row) (names []string) {
	const most = 3
	both := maps.Clone(one)
	maps.Copy(both, other)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		if one[name] != other[name] && len(names) < most {
			names = append(names, name)
		}
	}
	return names
}
