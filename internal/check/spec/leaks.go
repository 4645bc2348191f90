package spec

import (
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/record"
)

// leaks is a rule of the property leaks. A client repeats one use in rounds, each twice as long as the one before. A
// resource still grows when a pool or a cache would be full, and a rest does not free it.
//
//	watched lease=10
//	A acquire 0-1 ok lease=10
//	usage A 9 threads=4,36,68,132,260,516
func (c Client) leaks() (found []Violation) {
	for _, o := range c.Observations() {
		if o.Usage != nil && Leaked(o.Usage) != nil {
			found = append(found, observed(Leak, o, o.Time))
		}
	}
	return found
}

// Leaked returns the first resource that an experiment shows to leak, or nil.
func Leaked(u *record.Usage) *evidence.Resource {
	for _, r := range evidence.Resources {
		if Unbounded(u, r) && !MayBeCache(u, r) {
			return r
		}
	}
	return nil
}

// SteadyRounds is the number of rounds that a leak needs.
const SteadyRounds = 3

// Unbounded reports whether a resource has grown with the uses until the end: in each of the last three rounds, and in
// the last by at least a quarter of the total. A compiler that warms up, or a pool that fills, slows down.
func Unbounded(u *record.Usage, r *evidence.Resource) bool {
	n := len(u.Rounds) - 1
	if n < SteadyRounds || !r.Outgrown(u) {
		return false
	}
	steady := r.Grew(u, n-1) && r.Grew(u, n-2) && r.Growth(u, n) >= r.Total(u)/4
	return steady && r.Total(u) >= r.Least && r.Stays(u)
}

// MayBeCache reports whether a client keeps less than a kilobyte for each name. Some libraries cache 100,000 such
// entries, which no experiment of a few seconds can fill. That growth is a note.
func MayBeCache(u *record.Usage, r *evidence.Resource) bool {
	return r == evidence.Memory && u.Use == record.NewNames && r.Total(u) < 1024*evidence.LastRound(u).Uses
}

// Undecided reports whether an experiment has neither shown a leak of a resource nor ruled one out: its time was over, or a
// large cache may explain the growth.
func Undecided(u *record.Usage, r *evidence.Resource) bool {
	if len(u.Rounds) == 0 {
		return false
	}
	cutShort := r.Grows(u) && !r.Outgrown(u) && r.Total(u) >= r.Least
	return cutShort || Unbounded(u, r) && MayBeCache(u, r)
}

// endlessTraffic is a rule of the property leaks. Some leases after its last release, a client still sends requests
// that name a released lock. Or it sends more requests in a lease than before its uses: one for every four uses.
//
//	watched lease=10
//	A acquire 0-1 ok lease=10
//	A release 2-3 ok
//	idle A 40 uses=128 before=3 after=387
func (c Client) endlessTraffic() (found []Violation) {
	for _, o := range c.Observations() {
		if idle := o.Idle; idle != nil && TrafficGoesOn(idle) {
			found = append(found, observed(EndlessTraffic, o, o.Time-c.Requested))
		}
	}
	return found
}

// TrafficGoesOn reports whether an idle client breaks the rule EndlessTraffic.
func TrafficGoesOn(idle *record.Idle) bool {
	hasGrown := idle.Uses > 0 && idle.After-idle.Before > max(16, idle.Uses/4)
	return idle.Named != "" || hasGrown
}
