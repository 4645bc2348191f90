// Package label describes a request in two short texts: a name for people, and a shape that
// its repetitions share.
package label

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
}

// Plain returns the label of a request whose name has no varying parts.
func Plain(kind Kind, name string) Label { return Label{kind, name, name} }

// After returns the label of a request that does something to l, such as "prepare".
func (l Label) After(verb string) Label {
	return Label{l.Kind, NameOf([]byte(verb + " " + l.Name)), ShapeOf([]byte(verb + " " + l.Shape))}
}

// Then returns the label of a request that consists of l and next.
func (l Label) Then(next Label) Label {
	if l.Name == "" {
		return next
	}
	if l.Kind != next.Kind {
		l.Kind = Work
	}
	return Label{l.Kind, NameOf([]byte(l.Name + "; " + next.Name)), ShapeOf([]byte(l.Shape + "; " + next.Shape))}
}
