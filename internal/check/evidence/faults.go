package evidence

import (
	"slices"
	"sort"
	"time"
)

// Recovery is how long a client may need to work again after a fault on its links or on the
// servers. Libraries back off between attempts to connect, and some repeat an old error meanwhile.
const Recovery = 5 * time.Second

// Fault is a time during which a fault may have been in effect.
type Fault struct {
	Span
	Breaks  bool // it may break connections
	Freezes bool // its clients do not run
	Fatal   bool // its clients die
	Servers bool // it hits servers, or the links between them
	Answers bool // a server answers one request with an error
}

// During reports whether the fault was in effect at some time between from and to.
func (f Fault) During(from, to int64) bool { return f.Meets(Span{from, to}) }

// Jumps reports whether the fault changes the clocks of clients, and nothing else.
func (f Fault) Jumps() bool { return !f.Breaks && !f.Freezes && !f.Fatal }

// Recovered returns when the clients must have got over the fault.
func (f Fault) Recovered() int64 {
	if f.Breaks && f.To < Never {
		return f.To + int64(Recovery)
	}
	return f.To
}

// Injection is a fault for its whole time, with its targets.
type Injection struct {
	Fault
	Clients   []int32
	Overtakes bool // it holds back one message while a client makes a move
}

// Hits reports whether the fault hits a client or its servers.
func (f Injection) Hits(client int32) bool { return f.Servers || slices.Contains(f.Clients, client) }

// Exit is the end of a client's process.
type Exit struct {
	Time   int64 // the earliest at which it can have ended
	Seen   int64 // when lockcheck recorded the end, or killed the process for outliving its main thread; 0 if a fault ended it
	Asked  bool  // lockcheck asked it to shut down
	Event  int32 // Index of that request
	Closed int64 // when it had answered and ended; 0 if the history does not say so
}

// Disturbances is what lockcheck did to clients and servers. A correct lock works while a minority of its servers
// is down, or while a clock is wrong. So only the beginning and the end of such a fault disturb.
type Disturbances struct {
	// Outages are the times during which faults that hit more than clients may have stopped the service.
	Outages []Fault
	// Upsets are the outages and the faults on any client. A client's death is an instant here.
	Upsets []Fault
	// Injections are all faults, each for its whole time.
	Injections []Injection
	// ClosedAt is when lockcheck closed the clients at the end of the run, or Never.
	ClosedAt int64

	general  []Fault           // the faults of the outages, for their whole time
	byClient map[int32][]Fault // the faults that hit only clients
	exits    map[int32][]Exit  // ordered by time
	keepers  map[int32]bool
}

// Keeps reports whether a client renews its leases in the background. A history lacks those renewals.
func (d *Disturbances) Keeps(client int32) bool { return d.keepers[client] }

// FaultsOf returns the faults that hit a client, and no server.
func (d *Disturbances) FaultsOf(client int32) []Fault { return d.byClient[client] }

// FaultsAround returns the faults of a client, and the outages.
func (d *Disturbances) FaultsAround(client int32) []Fault {
	return slices.Concat(d.byClient[client], d.Outages)
}

// Hit reports whether a fault hit a client between two times. Faults on servers do not count,
// because they do not keep a client from running or from reading its clock.
func (d *Disturbances) Hit(client int32, from, to int64) bool {
	return slices.ContainsFunc(d.byClient[client], func(f Fault) bool { return f.During(from, to) })
}

// Frozen reports whether a fault kept a client from running between two times.
func (d *Disturbances) Frozen(client int32, from, to int64) bool {
	return slices.ContainsFunc(d.byClient[client], func(f Fault) bool { return f.Freezes && f.During(from, to) })
}

// Exposed reports whether a fault hit a client, a server or the network between two times.
func (d *Disturbances) Exposed(client int32, from, to int64) bool {
	return d.Hit(client, from, to) || slices.ContainsFunc(d.general, func(f Fault) bool { return f.During(from, to) })
}

// Eventful reports whether any fault was in effect between two times, or any client ended or started.
func (d *Disturbances) Eventful(from, to int64) bool {
	for client := range d.exits {
		if d.ExitAfter(client, from).Time <= to {
			return true
		}
	}
	return slices.ContainsFunc(d.Upsets, func(f Fault) bool { return f.During(from, to) })
}

// CalmUntil returns when the first fault began that is not a server's error, or Never.
func (d *Disturbances) CalmUntil() int64 {
	first := int64(Never)
	for _, f := range d.Upsets {
		if !f.Answers {
			first = min(first, f.From)
		}
	}
	return first
}

// ExitsOf returns the ends of a client's processes, ordered by time.
func (d *Disturbances) ExitsOf(client int32) []Exit { return d.exits[client] }

// ExitAfter returns the first end of a client's process at or after t. Its Time is Never if there is none.
func (d *Disturbances) ExitAfter(client int32, t int64) Exit {
	all := d.exits[client]
	n := sort.Search(len(all), func(i int) bool { return all[i].Time >= t })
	if n == len(all) {
		return Exit{Time: Never}
	}
	return all[n]
}

// ExitOfGrant returns the end of the process that got a grant, given the times of the request and of the answer.
// That end is not before the answer.
func (r *Run) ExitOfGrant(client int32, asked, confirmed int64) Exit {
	exit := r.ExitAfter(client, confirmed)
	// An answer may be read after the process that gave it has begun to die.
	dying := func(e Exit) bool { return !e.Asked && e.Time < confirmed && asked <= max(e.Time, e.Seen) }
	if slices.ContainsFunc(r.exits[client], dying) {
		exit = Exit{Time: confirmed}
	}
	// A waiter may get its grant while it shuts down.
	if closing := r.ExitAfter(client, asked); closing.Asked && closing.Time < confirmed {
		exit = closing
		exit.Time = confirmed + 1
	}
	return exit
}

// ShutsDown reports whether a client was asked to shut down in the middle of the run, and so may have released its locks.
func (r *Run) ShutsDown(e Exit) bool {
	return e.Asked && (e.Closed > 0 || e.Time < r.Ops[len(r.Ops)-1].Call)
}
