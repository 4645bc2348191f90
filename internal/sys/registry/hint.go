package registry

import (
	"fmt"
	"slices"
	"strings"
)

// mostListed is the largest number of names that a message lists.
const mostListed = 20

// Hint returns the end of a message about an unknown word: the known word that was
// probably meant, those that begin with it, or all.
func Hint(word string, known []string) string {
	lower := strings.ToLower(word)
	longer := slices.DeleteFunc(slices.Clone(known), func(k string) bool {
		return lower == "" || !strings.HasPrefix(k, lower) || k == lower
	})
	best, least := "", 1+len(word)/3
	for _, k := range known {
		if d := distance(lower, strings.ToLower(k)); d <= least && (best == "" || d < least) {
			best, least = k, d
		}
	}
	switch {
	case best != "" && (len(longer) == 0 || least == 0):
		return fmt.Sprintf(": did you mean %q?", best)
	case len(longer) == 1:
		return fmt.Sprintf(": did you mean %q?", longer[0])
	case len(longer) > 0 && len(longer) <= mostListed:
		return ": did you mean one of " + strings.Join(longer, ", ") + "?"
	case len(known) == 0:
		return ""
	case len(known) > mostListed:
		return fmt.Sprintf(": lockcheck list shows all %d", len(known))
	}
	return ": there are " + strings.Join(known, ", ")
}

// distance is the number of insertions, deletions, replacements and swaps of
// neighbours that turn a into b (optimal string alignment). It compares only
// the first 64 bytes, which is enough to recognize misspellings.
func distance(a, b string) int {
	a, b = a[:min(len(a), 64)], b[:min(len(b), 64)]
	rows := make([][]int, len(a)+1)
	for i := range rows {
		rows[i] = make([]int, len(b)+1)
		rows[i][0] = i
	}
	for j := range rows[0] {
		rows[0][j] = j
	}
	for i := 1; i <= len(a); i++ {
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			d := min(rows[i-1][j]+1, rows[i][j-1]+1, rows[i-1][j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				d = min(d, rows[i-2][j-2]+1)
			}
			rows[i][j] = d
		}
	}
	return rows[len(a)][len(b)]
}
