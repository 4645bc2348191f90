package sqllabel

import "github.com/lockcheck/lockcheck/internal/wire/protocol/label"

// maxStatements is twice the size of the statement cache of pgx.
const maxStatements = 1024

// Statements remembers at least the maxStatements most recently used prepared statements.
type Statements struct{ recent, older map[label.Hash]label.Label }

// Put remembers a statement, in place of any other with that id.
func (s *Statements) Put(id label.Hash, l label.Label) {
	if s.recent == nil || len(s.recent) > maxStatements {
		s.older, s.recent = s.recent, map[label.Hash]label.Label{}
	}
	s.recent[id] = l
}

// Get returns a statement, or a general label if it is unknown.
func (s *Statements) Get(id label.Hash) label.Label {
	if l, ok := s.recent[id]; ok {
		return l
	}
	if l, ok := s.older[id]; ok {
		s.Put(id, l)
		return l
	}
	return label.Label{Kind: label.Work, Name: "prepared statement", Shape: string(label.AppendHash([]byte("prepared statement"), id)), Facts: Unread.Facts}
}
