package reports

import "slices"

// visibleRows reports for each row whether it is drawn.
func (d *diagram) visibleRows() []bool {
	n := len(d.rows)
	keep := make([]bool, n)
	show := func(from, to int) {
		for i := max(0, from); i <= min(to, n-1); i++ {
			keep[i] = true
		}
	}
	first, last := slices.IndexFunc(d.rows, d.proves), -1
	for i, r := range d.rows {
		if d.proves(r) {
			last = i
		}
	}
	short := n <= maxRows && (n == 0 || d.rows[0].before+d.ops-d.rows[n-1].after <= maxRows)
	switch {
	case d.ofProgram, short && (first < 0 || n <= screenRows):
		show(0, n-1)
	case short: // earlier faults may be the reason; nothing later is
		show(slices.IndexFunc(d.rows, func(r row) bool { return r.essential })-4*contextRows, last+contextRows)
	case first < 0:
		show(0, edgeRows-1)
		show(n-edgeRows, n-1)
	default:
		for i, r := range d.rows {
			if r.essential && i >= first-4*contextRows && i <= last+4*contextRows {
				show(i-contextRows, i+contextRows)
			}
		}
		// There are too many faults and lease ends around a long witness. Draw only the
		// witness itself.
		if count(keep) > maxRows {
			for i, r := range d.rows {
				keep[i] = d.proves(r)
			}
		}
	}
	return keep
}

// proves reports whether a row belongs to a witness or to the diagnosis.
func (d *diagram) proves(r row) bool { return d.witness[r.index] || r.decisive }

func count(keep []bool) int {
	n := 0
	for _, k := range keep {
		if k {
			n++
		}
	}
	return n
}
