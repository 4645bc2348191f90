package label

// Lock tells apart the locks that requests ask a database for. The zero value stands for none.
type Lock struct {
	// Sum is a hash of the values that name the lock. Nothing else in the request changes it.
	Sum Hash
	// Parameters has a bit for each parameter, from the first, whose value Sum still lacks.
	Parameters uint64
	// Placeholders is the number of parameters of a statement for MySQL, whose requests do not state it.
	Placeholders int
}

// unclear is a lock that lacks a value for ever.
var unclear = Lock{Parameters: 1 << mostParameters}

const mostParameters = 63

// Value returns the lock after a further part of its name.
func (l Lock) Value(v []byte) Lock {
	l.Sum = l.Sum.Add(v).Mix(uint64(len(v)))
	return l
}

// Parameter returns the lock after a part of its name that is parameter i, counted from 0.
func (l Lock) Parameter(i int) Lock {
	l.Parameters |= 1 << min(uint(i), mostParameters)
	return l
}

// Bind returns the lock with the values of its statement's parameters.
func (l Lock) Bind(values [][]byte) Lock {
	for i, v := range values[:min(len(values), mostParameters)] {
		if l.Parameters>>i&1 == 1 {
			l = l.Value(v)
			l.Parameters &^= 1 << i
		}
	}
	return l
}

// And returns the lock of a request that asks for l and other.
func (l Lock) And(other Lock) Lock {
	switch {
	case l == Lock{}:
		return other
	case other == Lock{}:
		return l
	}
	return unclear
}

// ID returns Sum, or 0 unless the request asks for one lock whose name is known in full.
func (l Lock) ID() uint64 {
	if l.Parameters != 0 {
		return 0
	}
	return uint64(l.Sum)
}
