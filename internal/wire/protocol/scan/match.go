package scan

// Match says whether bytes begin with a pattern.
type Match int

// Results of a match.
const (
	No    Match = iota
	Maybe       // more bytes are needed
	Yes
)

// StartsWith matches the beginning of b with any of the patterns, in which ? stands for
// any byte, # for a digit and @ for a byte of an identifier.
func StartsWith(b []byte, patterns ...string) Match {
	best := No
	for _, p := range patterns {
		i := 0
		for i < min(len(b), len(p)) && fits(b[i], p[i]) {
			i++
		}
		switch i {
		case len(p):
			return Yes
		case len(b):
			best = Maybe
		}
	}
	return best
}

func fits(c, pattern byte) bool {
	switch pattern {
	case '#':
		return IsDigit(c)
	case '@':
		return InWord(c)
	}
	return pattern == '?' || pattern == c
}
