package secret

import "strings"

// This file finds what is left of a known secret beside an ellipsis, as in PostgreSQL's "LINE 1: ...".

var ellipses = []string{"…", "..."}

// shortestPiece is the length from which the beginning or the end of a secret is masked.
const shortestPiece = 6

// hideCut masks the beginnings of known secrets before an ellipsis, and their ends after one.
func (s Set) hideCut(text string) string {
	for _, ellipsis := range ellipses {
		if len(s.values) == 0 || !strings.Contains(text, ellipsis) {
			continue
		}
		parts := strings.Split(text, ellipsis)
		for i := 1; i < len(parts); i++ {
			before := parts[i-1]
			after := parts[i]
			var head, tail int
			for _, v := range s.values {
				head = max(head, overlap(before, v))
				tail = max(tail, overlap(v, after))
			}
			if head > 0 {
				parts[i-1] = before[:len(before)-head] + Mask
			}
			if tail > 0 {
				parts[i] = Mask + after[tail:]
			}
		}
		text = strings.Join(parts, ellipsis)
	}
	return text
}

// overlap returns the length of the longest end of left with which right begins, or 0 if that is less than shortestPiece.
func overlap(left, right string) int {
	for n := min(len(left), len(right)); n >= shortestPiece; n-- {
		if left[len(left)-n] == right[0] && strings.HasSuffix(left, right[:n]) {
			return n
		}
	}
	return 0
}

// pieces has secrets by their first shortestPiece bytes, and by their last.
type pieces map[string][]string

func (p pieces) add(value string) {
	if len(value) <= shortestPiece {
		return
	}
	for _, piece := range []string{value[:shortestPiece], value[len(value)-shortestPiece:]} {
		p[piece] = append(p[piece], value)
	}
}

// cutIn returns a secret for each beginning or end that a text has beside an ellipsis.
func (p pieces) cutIn(text string) (values []string) {
	const longestPiece = 1 << 10
	find := func(index, piece string, has func(value, piece string) bool) {
		for _, v := range p[index] {
			if has(v, piece) {
				values = append(values, v)
				return
			}
		}
	}
	for _, ellipsis := range ellipses {
		parts := strings.Split(text, ellipsis)
		for i := 1; i < len(parts); i++ {
			before := parts[i-1]
			after := parts[i]
			for n := shortestPiece; n <= min(len(before), longestPiece); n++ {
				head := before[len(before)-n:]
				find(head[:shortestPiece], head, strings.HasPrefix)
			}
			for n := shortestPiece; n <= min(len(after), longestPiece); n++ {
				find(after[n-shortestPiece:n], after[:n], strings.HasSuffix)
			}
		}
	}
	return values
}
