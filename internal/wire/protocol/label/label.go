// Package label describes a request: by a name for people, a shape that its repetitions share, and its facts.
package label

import (
	"cmp"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Kind says what a message is for.
type Kind int

// Kinds of messages.
const (
	Work      Kind = iota // everything else
	Handshake             // sets up, authenticates or closes the connection
	Ping                  // checks that the connection is alive
)

// Label describes a request. The zero label stands for no request.
type Label struct {
	Kind        Kind
	Name, Shape string
	Text        string // a longer form of Name, or ""
	Lock        Lock
	Facts       fact.Request
}

// Plain returns the label of a request whose name has no varying parts.
func Plain(kind Kind, name string) Label { return Label{Kind: kind, Name: name, Shape: name} }

// Doing returns the label with further facts.
func (l Label) Doing(does fact.Does) Label {
	l.Facts.Does |= does
	return l
}

// After returns the label of a request that does something to l, such as "prepare".
func (l Label) After(verb string) Label {
	return Label{Kind: l.Kind, Name: NameOf([]byte(verb + " " + l.Name)), Shape: ShapeOf([]byte(verb + " " + l.Shape))}
}

// Then returns the label of a request that consists of l and next.
func (l Label) Then(next Label) Label {
	if l.Name == "" {
		return next
	}
	if l.Kind != next.Kind {
		l.Kind = Work
	}
	both := Label{Kind: l.Kind, Name: NameOf([]byte(l.Name + "; " + next.Name)), Shape: ShapeOf([]byte(l.Shape + "; " + next.Shape))}
	both.Lock, both.Facts = l.Lock.And(next.Lock), l.Facts.Then(next.Facts)
	if l.Text != "" || next.Text != "" {
		both.Text = TextOf(cmp.Or(l.Text, l.Name) + "; " + cmp.Or(next.Text, next.Name))
	}
	return both
}
