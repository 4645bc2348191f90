package worklog

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
)

// These patterns recognise common locking commands by the name of a request. They miss programs
// that lock with other commands.
var (
	// attempt matches a request that takes a lock if it is free.
	attempt = regexp.MustCompile(`^SET .* NX\b|^SETNX |(?i)^SELECT (pg_try_advisory_|get_lock)`)
	// endOfHold matches a request that ends a hold, or begins one that ends with its transaction.
	endOfHold = regexp.MustCompile(`(?i)^SELECT (pg_advisory_unlock|pg_(try_)?advisory_xact_lock|release_lock)|LeaseRevoke$`)
	// setWithExpiry matches a Redis SET with EX or PX. Its groups are that option and its value.
	setWithExpiry = regexp.MustCompile(`^SET .* (EX|PX) (\d+)\b`)
	// leaseGrant matches etcd's requests for a lease, whose names do not say for how long.
	leaseGrant = regexp.MustCompile(`LeaseGrant$|/lease/grant$`)
)

// ShownLease returns the shortest lease that a program asks for in its requests, or 0 if they show
// none. It returns an error if there is a lease whose length is unknown or more than longest,
// because stories must wait for the end of the lease to find the worst defects.
func ShownLease(requests []Request, longest time.Duration) (lease time.Duration, err error) {
	for _, q := range requests {
		m := setWithExpiry.FindStringSubmatch(q.Name)
		switch {
		case q.Data:
		case leaseGrant.MatchString(q.Name):
			return 0, fmt.Errorf("the program asks for a lease (%s), so the stories must wait for its end: state its length with --ttl", q.Name)
		case m != nil && attempt.MatchString(q.Name):
			n, _ := strconv.ParseInt(m[2], 10, 32) // a larger number becomes the largest
			if d := time.Duration(n) * map[string]time.Duration{"EX": time.Second, "PX": time.Millisecond}[m[1]]; lease == 0 || d < lease {
				lease = d
			}
		}
	}
	if lease > longest {
		return 0, fmt.Errorf("the program takes a lease of %v, and many stories must wait for its end: give the program a shorter one for this test, or confirm this one with --ttl", lease)
	}
	return lease, nil
}

// Refused reports whether the last attempt at a lock among some requests was refused.
func Refused(requests []Request) bool {
	for _, q := range slices.Backward(requests) {
		if !q.Data && attempt.MatchString(q.Name) {
			return q.outcome() == effect.No
		}
	}
	return false
}

// scriptHash matches the beginning of a call of a Redis script, whose hash tells a reader nothing.
var scriptHash = regexp.MustCompile(`^EVAL(?:SHA)? \S+`)

// Label returns the name of a request for a diagram, with what it did to the lock if that is known.
func (q Request) Label() string {
	name := scriptHash.ReplaceAllString(q.Name, "script")
	if q.Data || !attempt.MatchString(q.Name) {
		return name
	}
	return map[effect.Outcome]string{effect.Yes: "lock granted: ", effect.No: "lock refused: "}[q.outcome()] + name
}

// outcome says how the server answered an attempt at a lock.
func (q Request) outcome() effect.Outcome {
	protocol := "PostgreSQL" // MySQL's answers are read in the same way
	if strings.HasPrefix(q.Name, "SET") {
		protocol = "RESP"
	}
	return effect.Of(protocol, q.Name, q.Answer).Outcome
}

// TakesTurns reports whether a copy seems to have taken one lock several times within a stretch. Its
// log lines then do not show that it worked all the time between them.
func (l *Log) TakesTurns(s Stretch) bool {
	return l.Evidence == ByLog && locksAgain(l.Sent(s.Copy, s.First, s.To))
}

// LocksForEachProbe reports whether a copy has taken one lock again and again while it was probed, and no
// lock of a leader, which it would take once.
func (l *Log) LocksForEachProbe() bool {
	counts := map[string]int{}
	for _, q := range l.Requests {
		if attempt.MatchString(q.Name) || leaseGrant.MatchString(q.Name) {
			counts[q.Name]++
		}
	}
	return l.Evidence == ByProbe && locksAgain(l.Requests) && !slices.Contains(slices.Collect(maps.Values(counts)), 1)
}

func locksAgain(requests []Request) bool {
	const several = 2
	counts := map[string]int{}
	for _, q := range requests {
		taken := attempt.MatchString(q.Name) && strings.HasPrefix(q.Name, "SET") && !Refused([]Request{q})
		if !q.Data && (taken || endOfHold.MatchString(q.Name)) {
			if counts[q.Name]++; counts[q.Name] == several {
				return true
			}
		}
	}
	return false
}
