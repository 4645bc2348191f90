package protocol

// label describes a request. The zero label stands for no request.
type label struct {
	kind        Kind
	name, shape string
}

// plain returns the label of a request whose name has no varying parts.
func plain(kind Kind, name string) label { return label{kind, name, name} }

// after returns the label of a request that does something to l, such as "prepare".
func (l label) after(verb string) label {
	return label{l.kind, nameOf([]byte(verb + " " + l.name)), shapeOf([]byte(verb + " " + l.shape))}
}

// then returns the label of a request that consists of l and next.
func (l label) then(next label) label {
	if l.name == "" {
		return next
	}
	if l.kind != next.kind {
		l.kind = Work
	}
	return label{l.kind, nameOf([]byte(l.name + "; " + next.name)), shapeOf([]byte(l.shape + "; " + next.shape))}
}
