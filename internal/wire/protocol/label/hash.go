package label

// Hash is a running hash in the manner of FNV-1a that can start from zero. It is the same
// in every process, and however the bytes are split.
type Hash uint64

// Mix returns the hash after a number.
func (h Hash) Mix(v uint64) Hash { return (h^Hash(v))*1099511628211 + 1 }

// Add returns the hash after the bytes of p.
func (h Hash) Add(p []byte) Hash {
	for _, c := range p {
		h = h.Mix(uint64(c))
	}
	return h
}
