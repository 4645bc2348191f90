// Package contents follows the changes to the data in servers, and undoes them. With [Open], only a mark and a proof
// read all data; the cost of the rest grows with the changes. It must be used only on servers that lockcheck has started.
package contents

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
)

// Row has the values of a row by column. It lacks the columns that are NULL.
type Row map[string]string

// Change is a row that differs from the mark. In a key-value store, each key, field or member is a row.
// If only the expiry of a key has been set anew, Old and New both have nothing but [KeyColumn].
type Change struct {
	Server   string
	Table    string   // for a key, its [Pattern]
	Key      []string // the columns that identify the row
	Old, New Row      // nil if the row did not exist, or does not

	Expires bool          // the server removes the row by itself
	Left    time.Duration // until then; 0 if it is gone

	InStream bool `json:",omitempty"` // the row is an entry of a Redis stream

	source any  // what the store needs to undo the change
	hidden bool // no row shows the change, so only Undo gets it
	stuck  bool // the store knows that no other client has written the row since the previous call of changes
}

// Columns of the rows in key-value stores.
const (
	KeyColumn    = "key"
	ValueColumn  = "value"
	MemberColumn = "member" // in Redis: an element, the name of a hash field, or the id of a stream entry
)

// store is the data of one server, or of one database in it.
type store interface {
	// takeStock reads all data, so that the next cut includes what has changed unnoticed.
	takeStock(context.Context) error
	// cut makes the current data the base of all later changes. It returns how that differs from the old base, or nil.
	cut(context.Context) (difference, error)
	// changes returns equal changes in the same order.
	changes(context.Context) ([]Change, error)
	// undo takes some results of the latest call of changes.
	undo(context.Context, []Change) error
	close() error
}

// opener may return stores together with an error.
type opener func(ctx context.Context, url string) ([]store, error)

// openers has the software whose data can be read.
var openers = map[string]opener{
	"postgres": openPostgres, "mariadb": openMariaDB, "mysql": openMariaDB,
	"redis": openRedis, "redis-cluster": openRedis, "etcd": openEtcd,
}

// ErrLocked means that a change cannot be undone, because a transaction still locks its row.
var ErrLocked = errors.New("a transaction is still open, and keeps its locks")

// lockTimeout limits the wait for such a transaction, in seconds.
const lockTimeout = "10"

// Data is the data of some servers. Its methods must not be called concurrently.
type Data struct {
	// Generalize may replace further words in the [Pattern] of a key by *. It may be nil.
	Generalize func(pattern string) string

	stores    []namedStore
	at        *Point           // the mark; nil before the first call of Save
	restorers map[any]wipeFunc // by client; see OpenPrepared
}

type namedStore struct {
	store
	server string
}

// Readable reports whether the data of a server can be read.
func Readable(e backends.Endpoint) bool { return openers[softwareOf(e)] != nil && e.Origin == "" }

// Known reports whether a server has no data but that of readable ones.
func Known(e backends.Endpoint) bool {
	return Readable(e) || slices.Contains([]string{"postgres-standby", "pgbouncer", "redis-sentinel"}, e.Software)
}

// softwareOf takes a server of the user's for Redis if it has such a URL, as Valkey does.
func softwareOf(e backends.Endpoint) string {
	if e.Software == custom.Name && strings.HasPrefix(e.URL, "redis://") {
		return "redis"
	}
	return e.Software
}

// Open begins to follow the readable servers, and marks their data. The caller must close the result
// even after an error.
func Open(ctx context.Context, servers []backends.Endpoint) (*Data, error) {
	return open(ctx, servers, openers)
}

func open(ctx context.Context, servers []backends.Endpoint, openers map[string]opener) (*Data, error) {
	d := &Data{}
	for _, e := range servers {
		if !Readable(e) {
			continue
		}
		stores, err := openers[softwareOf(e)](ctx, e.URL)
		for _, s := range stores {
			d.stores = append(d.stores, namedStore{s, e.Name})
		}
		if err != nil {
			return d, fmt.Errorf("follow the data in %s: %w", e.Software, err)
		}
	}
	return d, d.Mark(ctx)
}

func (d *Data) each(doing string, f func(namedStore) error) error {
	for _, s := range d.stores {
		if err := f(s); err != nil {
			return fmt.Errorf("%s the data in %s: %w", doing, s.server, err)
		}
	}
	return nil
}

// clientOf returns the part of a store that talks to the server.
func clientOf(s store) any {
	switch s := s.(type) {
	case *ledger:
		return s.database
	case *snapshot:
		return s.dumper
	}
	return s
}

// eachAble calls f for the stores whose client has the ability T.
func eachAble[T any](d *Data, doing string, f func(T) error) error {
	return d.each(doing, func(s namedStore) error {
		if able, ok := clientOf(s.store).(T); ok {
			return f(able)
		}
		return nil
	})
}

// Mark makes the current data the base of all later changes.
func (d *Data) Mark(ctx context.Context) error {
	saves := d.at != nil
	err := d.each("follow", func(s namedStore) error { return s.takeStock(ctx) })
	if err == nil {
		_, err = d.Save(ctx)
	}
	if !saves { // nobody can return to this point, so it need not be kept
		d.at = nil
	}
	return err
}

// complete returns a change of a store as callers see it.
func (d *Data) complete(c Change, s namedStore) Change {
	if c.Server = s.server; d.Generalize != nil && c.IsKey() {
		c.Table = d.Generalize(c.Table)
	}
	return c
}

// IsKey reports whether the change is in a key-value store.
func (c Change) IsKey() bool {
	_, inTable := c.source.(rowChange)
	return c.source != nil && !inTable
}

// Prolong makes each statement that writes to PostgreSQL last for some time before it can commit, so that
// simultaneous statements do overlap. 0 ends that.
func (d *Data) Prolong(ctx context.Context, to time.Duration) error {
	return eachAble(d, "slow down", func(p *postgres) error { return p.prolong(ctx, to) })
}

// Postpone adds some time to the life of the expiring keys in Redis that have changed since the mark.
// That aborts the transaction of a client that watches such a key.
func (d *Data) Postpone(ctx context.Context, by time.Duration) error {
	return eachAble(d, "change", func(r *redisStore) error { return r.postpone(ctx, by) })
}

// Changes returns the committed changes since the mark, in an order that depends only on the data.
func (d *Data) Changes(ctx context.Context) (all []Change, err error) {
	err = d.each("read", func(s namedStore) error {
		some, err := s.changes(ctx)
		for _, c := range some {
			if !c.hidden {
				all = append(all, d.complete(c, s))
			}
		}
		return err
	})
	return all, err
}

// Wait is a session that a database keeps waiting for a lock.
type Wait struct {
	Server   string
	Session  int
	Blockers []int // the sessions that it waits for, or nil if the server does not tell
}

// Waits returns the sessions that wait for a lock.
func (d *Data) Waits(ctx context.Context) (all []Wait, err error) {
	type blocking interface {
		waits(context.Context) ([]Wait, error)
	}
	err = d.each("read", func(s namedStore) (err error) {
		var some []Wait
		if server, ok := clientOf(s.store).(blocking); ok {
			some, err = server.waits(ctx)
		}
		for _, w := range some {
			w.Server = s.server
			all = append(all, w)
		}
		return err
	})
	return all, err
}

// IdleLocks returns how many advisory locks belong to sessions of PostgreSQL that are in no transaction.
func (d *Data) IdleLocks(ctx context.Context) (locks int, err error) {
	type sessions interface {
		idleLocks(context.Context) (int, error)
	}
	err = eachAble(d, "read", func(s sessions) error {
		n, err := s.idleLocks(ctx)
		locks += n
		return err
	})
	return locks, err
}

// Close closes the connections.
func (d *Data) Close() (err error) {
	for _, s := range d.stores {
		err = errors.Join(err, s.close())
	}
	return err
}

var (
	// token matches a UUID, or a long run of letters in both cases.
	token = regexp.MustCompile(`[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}|[\w+=-]*[A-Z][\w+=-]*[A-Z][\w+=-]*[A-Z][\w+=-]*`)
	word  = regexp.MustCompile(`[[:alnum:]]+`)
	// numbered matches a word that a person has chosen, with its number.
	numbered = regexp.MustCompile(`^([[:alpha:]]{3,19})\d*$`)
	hexWord  = regexp.MustCompile(`^[[:xdigit:]]{6,}$`)
	short    = regexp.MustCompile(`^(?:[[:alpha:]]{1,2}|v\d)$`)
)

// Pattern returns a key or a path with * in place of its numbers and generated parts: "order:*" for "order:17".
func Pattern(key string) string {
	key = token.ReplaceAllStringFunc(key, func(t string) string {
		if len(t) < 16 || len(t) != 36 && t == strings.ToUpper(t) {
			return t
		}
		return "*"
	})
	return word.ReplaceAllStringFunc(key, func(w string) string {
		switch m := numbered.FindStringSubmatch(w); {
		case short.MatchString(w):
			return w
		case m == nil || hexWord.MatchString(w):
			return "*"
		case m[1] != w:
			return m[1] + "*"
		}
		return w
	})
}

// telling matches a pattern that keeps enough letters to give away a part of its text.
var telling = regexp.MustCompile(`(?:\pL\PL*){6}`)

// Remains returns what [Pattern] may leave of a secret inside a key. The secret's first and last word
// may merge with their neighbours, and a long key may have lost its last segments.
func Remains(secret string) (forms []string) {
	texts := []string{secret}
	for i, c := range secret {
		if (c == ':' || c == '/') && i >= len(secret)/3 {
			texts = append(texts, secret[:i+1]+"*")
		}
	}
	for _, text := range texts {
		for _, key := range []string{text, "0" + text, text + "0x", "0" + text + "0x"} {
			if form := Pattern(key); telling.MatchString(form) {
				forms = append(forms, form)
			}
		}
	}
	return forms
}

// match calls f for each item, together with an item of the other list that has the same key, or else with the zero value.
func match[T any](key []string, before, after []T, rowOf func(T) Row, f func(was, now T)) {
	identity := func(item T) string {
		var values []string
		for _, column := range key {
			values = append(values, rowOf(item)[column])
		}
		return strings.Join(values, "\x00")
	}
	var none T
	old := map[string][]T{}
	for _, was := range before {
		id := identity(was)
		old[id] = append(old[id], was)
	}
	for _, now := range after {
		if id := identity(now); len(old[id]) > 0 {
			f(old[id][0], now)
			old[id] = old[id][1:]
		} else {
			f(none, now)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(old)) {
		for _, was := range old[id] {
			f(was, none)
		}
	}
}

// pair returns the changes between two lists of rows. like has all their other fields.
func pair(like Change, before, after []Row) (all []Change) {
	match(like.Key, before, after, func(r Row) Row { return r }, func(was, now Row) {
		if like.Old, like.New = was, now; was == nil || now == nil || !maps.Equal(was, now) {
			all = append(all, like)
		}
	})
	return all
}

// ofKey returns the change as one that concerns a key as a whole, and none of its values.
func (c Change) ofKey(name string) Change {
	c.Old, c.New = Row{KeyColumn: name}, Row{KeyColumn: name}
	return c
}
