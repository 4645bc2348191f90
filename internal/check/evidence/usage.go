package evidence

import (
	"fmt"

	"github.com/lockcheck/lockcheck/internal/record"
)

// This file says what the rounds of an experiment show. The player asks too, to know when it may stop.

// MostUses is the number of uses after which every pool and cache must be full.
const MostUses = 4096

// Resource is something that a process may leak.
type Resource struct {
	Name    string
	Of      func(record.Sample) int64
	PerUse  int64 // less growth for each use is noise
	Least   int64 // less growth in a whole experiment is noise
	Largest int64 // no pool or cache is larger
}

// The resources that lockcheck measures.
var (
	Threads     = &Resource{Name: "threads", Of: func(s record.Sample) int64 { return s.Threads }, Least: 16, Largest: 300}
	Connections = &Resource{Name: "connections", Of: func(s record.Sample) int64 { return s.Connections }, Least: 16, Largest: 300}
	Memory      = &Resource{Name: "memory", Of: func(s record.Sample) int64 { return s.Memory }, PerUse: 128, Least: 256 << 10, Largest: 512 << 20}

	Resources = []*Resource{Connections, Threads, Memory}
)

// Growth returns by how much a resource has grown in round n. The first round has the number 1.
func (r *Resource) Growth(u *record.Usage, n int) int64 {
	return r.Of(u.Rounds[n]) - r.Of(u.Rounds[n-1])
}

// Total returns by how much a resource has grown in all rounds.
func (r *Resource) Total(u *record.Usage) int64 { return r.Of(LastRound(u)) - r.Of(u.Rounds[0]) }

// Grew reports whether a resource has grown in round n by more than noise.
func (r *Resource) Grew(u *record.Usage, n int) bool {
	return n > 0 && r.Growth(u, n) > r.PerUse*(u.Rounds[n].Uses-u.Rounds[n-1].Uses)
}

// Grows reports whether a resource has grown in the last round.
func (r *Resource) Grows(u *record.Usage) bool { return r.Grew(u, len(u.Rounds)-1) }

// Outgrown reports whether a resource still grows, although a pool or a cache would be full.
func (r *Resource) Outgrown(u *record.Usage) bool {
	return r.Grows(u) && (LastRound(u).Uses >= MostUses || r.Total(u) >= r.Largest)
}

// UsesToOutgrow estimates after how many uses Outgrown will be true, if the resource keeps its rate of growth.
// The estimate is doubled, because the last round may double the uses.
func (r *Resource) UsesToOutgrow(u *record.Usage) int64 {
	if !r.Grows(u) || r.Total(u) <= 0 {
		return MostUses
	}
	return min(MostUses, 2*r.Largest*LastRound(u).Uses/r.Total(u))
}

// Stays reports whether at least half of a resource's growth has outlasted a rest.
func (r *Resource) Stays(u *record.Usage) bool {
	return u.Rested != nil && r.Of(*u.Rested)-r.Of(u.Rounds[0]) >= r.Total(u)/2
}

// Describe says how much a resource has grown. The experiment must have a round.
func (r *Resource) Describe(u *record.Usage) string {
	amount := func(n int64) string {
		if r == Memory {
			return fmt.Sprintf("%d kB", n/1000)
		}
		return fmt.Sprint(n)
	}
	n := len(u.Rounds) - 1
	uses := u.Rounds[n].Uses
	return fmt.Sprintf("%s's %s grew by %s in %d %s, and by %s in the last %d of them",
		u.Client, r.Name, amount(r.Total(u)), uses, u.Use, amount(r.Growth(u, n)), uses-u.Rounds[n-1].Uses)
}

// LastRound returns the last sample before the rest. An experiment must have one.
func LastRound(u *record.Usage) record.Sample { return u.Rounds[len(u.Rounds)-1] }
