package moves

import (
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
)

var eviction = fault{kind: record.Eviction, onServers: true}

// mishaps returns the moves for what goes wrong in an ordinary deployment, without a fault of a node or a link.
func mishaps() []move {
	return []move{
		{
			name: "end-main", summary: "ends its main thread while it holds the lock, without a release. The lock must end with its lease. If the process lives on, a client that has released its lock ends its main thread too, which shows whether the lock is what keeps the process alive",
			needs: client.CanKeep, alone: true, exits: true,
			offered: func(l *Lock) bool { return l.Ends && l.Permits <= 1 },
			when:    ideal.HoldsOrdinarily,
			also:    ideal.HoldsAlone,
			ends:    true,
			do:      (*player).endMain,
		}, {
			name: "evict", summary: "loses the entry of its lock on the servers, as by an eviction or an operator. Its library must not create the entry again, and its renewal and its release must not claim success. The client takes the lock anew for each of these checks",
			fault: eviction, delicate: true,
			offered: func(l *Lock) bool { return l.Permits <= 1 }, // a semaphore may count its permits in an entry that stays
			when:    ideal.HoldsOrdinarily,
			also:    ideal.HoldsAlone,
			ends:    true,
			do:      (*player).evict,
		}, {
			name: "get-errors", summary: "gets a transient error for each of its requests, over many calls: its renewals and its release if it holds the lock, and then up to 32 acquires. When the errors end, it must recover without help, as in `go-first`",
			fault: reset, alone: true, // errors and resets both need the proxies
			when: func(m *ideal.Model, a ideal.Seat) bool {
				return ideal.HoldsOrdinarily(m, a) || m.State == ideal.State{}
			},
			also: func(m *ideal.Model, a ideal.Seat) bool { return ideal.Asks(m, a) || ideal.IsFit(a) },
			ends: true,
			do:   (*player).getErrors,
		},
	}
}

// noteMishap records an event about the story's lock.
func (p *player) noteMishap(event string, m record.Mishap) {
	record.Note(p.stage.Events, history.Event{F: event, Key: p.key, Value: record.Encode(m)})
}
