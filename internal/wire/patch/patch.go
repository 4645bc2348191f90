// Package patch changes SQL statements on their way to the server, so that a repair can be tried on an unchanged program.
//
// A Patcher follows each connection from its login on, because a client may have prepared a statement long before a rule
// asks for it. While the patcher has no rules, it neither changes nor delays a byte. The client's own prepared
// statements are never changed: a changed statement is prepared beside them, and closed after its use.
package patch

import (
	"cmp"
	"context"
	"sync"

	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// Rule changes all statements of one form.
type Rule struct {
	Server string
	Form   uint32 // see fact.Request.ShortForm

	// Begins starts a transaction at the statement. It ends after a statement of a form in Until, or else with the request.
	Begins bool
	Until  []uint32
	// Before is sent ahead of the statement. On MySQL it must return no rows.
	Before string
	// KeyColumn is a column in the statement's WHERE. The value that the statement seeks there replaces [Key] in Before.
	KeyColumn string
	// After is sent at the end of a request that has got Before, which is then sent only once. On MySQL it must return no rows.
	After string
	// Locks is a clause such as FOR UPDATE, which the statement gets at its end.
	Locks string
	// Condition is added to the statement's WHERE. If the statement then changes no row, the client gets an error.
	Condition string
}

// Key is the placeholder for the value of Rule.KeyColumn.
const Key = "{key}"

// noRowChanged is the text of the error for Rule.Condition.
const noRowChanged = "lockcheck tries a repair, and its condition has changed no row"

// Report says how rules have fared.
type Report struct {
	Matches  int    // how many statements have met a rule
	Obstacle string // why a rule could not be carried out, as a clause, or ""
}

// Link describes a connection.
type Link struct {
	Client, Server  string
	Protocol        string // a result of protocol.Decoder.Protocol
	QueryAttributes bool   // see stream.Context
}

// Socket is a connection in a proxy, such as a proxy.Scope.
type Socket interface {
	Filter(proxy.Filter)
	Flush()
}

// Patcher applies rules to connections. The zero value has no rules. Its methods may be called concurrently.
type Patcher struct {
	mu     sync.Mutex // also guards all connections
	rules  []Rule
	report Report
	epoch  int                  // how often rules have been applied
	serves map[string]bool      // the clients that have a request
	owing  map[*connection]bool // the connections that must send something at the end of their client's request
}

// Attach follows a connection whose login has just ended, if it leads to PostgreSQL or MySQL.
func (p *Patcher) Attach(socket Socket, link Link) {
	c := &connection{patcher: p, socket: socket, link: link}
	switch link.Protocol {
	case "PostgreSQL":
		c.speak(postgresSyntax, newPostgres(c))
	case "MySQL":
		c.speak(mysqlSyntax, newMySQL(c))
	default:
		return
	}
	socket.Filter(c)
}

// Apply makes the rules apply to all later statements, until Remove.
func (p *Patcher) Apply(rules []Rule) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rules = rules
	p.report = Report{}
	p.epoch++
}

// HasRules reports whether any rule applies now.
func (p *Patcher) HasRules() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.rules) > 0
}

// Remove ends the rules, and rolls back the transactions that they have left open. It waits for that until ctx ends.
func (p *Patcher) Remove(ctx context.Context) Report {
	p.mu.Lock()
	p.rules = nil
	report := p.report
	p.mu.Unlock()
	p.settle(ctx, func(*connection) bool { return true }, false)
	return report
}

// BeginRequest notes that a client has a request. Only then can a rule begin something that must end with the request.
func (p *Patcher) BeginRequest(client string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.serves == nil {
		p.serves = map[string]bool{}
	}
	p.serves[client] = true
}

// EndRequest ends the transactions and the locks that rules have begun for a client's request, and waits for that
// until ctx ends. The client must have no other request. It returns at once if the rules have begun nothing.
func (p *Patcher) EndRequest(ctx context.Context, client string, commit bool) {
	p.mu.Lock()
	delete(p.serves, client)
	p.mu.Unlock()
	p.settle(ctx, func(c *connection) bool { return c.link.Client == client }, commit)
}

func (p *Patcher) settle(ctx context.Context, isChosen func(*connection) bool, commit bool) {
	p.mu.Lock()
	var replies []<-chan struct{}
	for c := range p.owing {
		if isChosen(c) {
			c.endRequest(commit)
			delete(p.owing, c)
			replies = append(replies, c.settled)
		}
	}
	p.mu.Unlock()
	for _, replied := range replies {
		if replied == nil { // the client has rolled the transaction back itself
			continue
		}
		select {
		case <-replied:
		case <-ctx.Done():
		}
	}
}

// The caller of the methods below must hold mu.

func (p *Patcher) noteObstacle(clause string) { p.report.Obstacle = cmp.Or(p.report.Obstacle, clause) }

func (p *Patcher) noteOwing(c *connection) {
	if p.owing == nil {
		p.owing = map[*connection]bool{}
	}
	p.owing[c] = true
}

// dissolveBeside commits the transactions that rules have begun on the other connections between the same client and
// server, if they are complete. It does so in any case before a write on c, which could otherwise wait forever for
// the locks of its own request.
func (p *Patcher) dissolveBeside(c *connection, writes bool) {
	for other := range p.owing {
		isBeside := other != c && other.link.Client == c.link.Client && other.link.Server == c.link.Server
		switch {
		case !isBeside, !other.begun.hasTransaction:
		case other.isComplete():
			other.endRequest(true)
		case writes:
			p.noteObstacle("the request's statements go over several connections, so lockcheck cannot put them into one transaction")
			other.endRequest(true)
		}
	}
}
