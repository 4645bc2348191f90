package traffic

// Join adds a copy, which must not have connected yet.
func (t *Traffic) Join(name string) {
	t.locked(func() { t.copies.names = append(t.copies.names, name) })
}

// Swap exchanges the names of the first two copies, in past and future calls. Each rule stays with its process.
func (t *Traffic) Swap() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.log.renameCopies(t.copies.opposite)
	t.copies.swapped = !t.copies.swapped
	a := t.copies.first()
	b := t.copies.second()
	t.rules[a], t.rules[b] = t.rules[b], t.rules[a]
}

// roster has the names of the copies. Companions, such as workers, follow the first two.
type roster struct {
	names   []string
	swapped bool // the first two copies have exchanged their names
}

func (r *roster) first() string { return r.names[0] }

func (r *roster) second() string { return r.names[1] }

// opposite maps the names of the first two copies to each other, and any other name to itself.
func (r *roster) opposite(name string) string {
	switch name {
	case r.first():
		return r.second()
	case r.second():
		return r.first()
	}
	return name
}

// ownerOf returns the current name of the copy that opened conn.
func (r *roster) ownerOf(conn *connection) string {
	if r.swapped {
		return r.opposite(conn.Source)
	}
	return conn.Source
}
