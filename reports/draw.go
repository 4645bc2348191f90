package reports

import (
	"bufio"
	"fmt"
	"sort"
	"strings"
)

// glyphs are the characters of a picture. The arrays have one character for each value of
// life.
type glyphs struct {
	lives    [3]rune // lifeline
	right    [3]rune // lifeline with a line to the right
	left     [3]rune // lifeline with a line to the left
	cross    [3]rune // lifeline crossed by a line
	line     rune
	dotted   rune // line for an unknown outcome
	headR    rune
	headL    rune
	lost     rune // end of an arrow that never arrived
	both     rune // in the margin: two clients believe that they hold the lock
	expiry   rune
	ellipsis string
}

var unicodeGlyphs = glyphs{
	lives: [3]rune{'│', '┃', '┊'}, right: [3]rune{'├', '┠', '├'}, left: [3]rune{'┤', '┨', '┤'}, cross: [3]rune{'┼', '╂', '┼'},
	line: '─', dotted: '┄', headR: '▶', headL: '◀', lost: '✕', both: '▐', expiry: '◆', ellipsis: "…",
}

var asciiGlyphs = glyphs{
	lives: [3]rune{'|', '#', ':'}, right: [3]rune{'|', '#', ':'}, left: [3]rune{'|', '#', ':'}, cross: [3]rune{'+', '+', '+'},
	line: '-', dotted: '.', headR: '>', headL: '<', lost: 'x', both: '!', expiry: '*', ellipsis: "...",
}

// Columns of the picture.
const (
	timeWidth = 8  // right-aligned time
	margin    = 9  // column of the mark for two holders
	firstLane = 13 // lifeline of the first client
	rightSide = 4  // columns right of the last lifeline
	arrowEnds = 6  // columns of an arrow beside its label: a lifeline, a dash and a space on each side, and the head
)

func (d *diagram) x(lane int) int {
	if len(d.lanes) == 1 {
		return firstLane
	}
	return firstLane + lane*(d.o.width()-1-rightSide-firstLane)/(len(d.lanes)-1)
}

func (d *diagram) draw(w *bufio.Writer) {
	if len(d.rows) == 0 {
		fmt.Fprintln(w, "The history has no client operations.")
		return
	}
	d.drawHeader(w)
	steps, rest := d.steps()
	both := false
	for i, s := range steps {
		switch {
		case s.omitted != 0:
			d.drawOmission(w, s.omitted, s.row)
		case s.idle > 0:
			c := d.renderLifelines(idleRow(steps[i-1].row, s.row))
			c.text(d.x(0)+2, d.later(s), faint)
			fmt.Fprintln(w, c.render(d.o))
		}
		fmt.Fprintln(w, d.renderRow(s.row).render(d.o))
		both = both || s.twoHolders
	}
	if rest > 0 {
		d.drawOmission(w, rest, steps[len(steps)-1].row)
	}
	d.drawLegend(w, both)
}

func (d *diagram) drawHeader(w *bufio.Writer) {
	second := make([]string, len(d.lanes))
	second[service] = d.o.sanitize(d.o.Service)
	if d.resourceLane >= 0 {
		second[d.resourceLane] = d.o.sanitize(d.o.Resource)
	}
	for n, line := range [][]string{d.lanes, second} {
		if n == 1 && strings.Join(line, "") == "" {
			continue
		}
		c := newCanvas(d.o.width())
		if n == 0 {
			unit := "ms"
			if d.o.Timeless {
				unit = "event"
			}
			c.text(timeWidth-len(unit), unit, faint)
		}
		for lane, title := range line {
			room := d.o.width()
			if lane+1 < len(d.lanes) {
				room = d.x(lane+1) - d.x(lane) - 2
			}
			title = d.o.truncate(title, room)
			column := min(max(d.x(lane)-(textWidth(title)-1)/2, margin), d.o.width()-textWidth(title))
			st := plain
			if n == 1 {
				st = faint
			}
			c.text(column, title, st)
		}
		fmt.Fprintln(w, c.render(d.o))
	}
}

// renderLifelines draws the lifelines in the state of the row.
func (d *diagram) renderLifelines(r row) canvas {
	c := newCanvas(d.o.width())
	for lane, l := range r.lives {
		st := plain
		if l == frozen {
			st = cold
		}
		c.set(d.x(lane), d.glyphs.lives[l], st)
	}
	if r.twoHolders {
		c.set(margin, d.glyphs.both, bad)
	}
	return c
}

func (d *diagram) renderRow(r row) canvas {
	c := d.renderLifelines(r)
	if r.time >= 0 {
		t := milliseconds(r.time)
		if d.o.Timeless {
			t = fmt.Sprint(r.time)
		}
		c.text(max(0, timeWidth-len(t)), t, plain)
	}
	for _, m := range r.marks {
		switch {
		case m.wire:
			d.drawWire(c, m)
		case m.lost:
			d.drawLostArrow(c, r, m)
		case m.from == m.to:
			d.drawNote(c, m)
		case m.overflows(max(d.x(m.to)-d.x(m.from), d.x(m.from)-d.x(m.to)) - arrowEnds):
			d.drawAtSender(c, r, m)
		default:
			d.drawArrow(c, r, m)
		}
	}
	return c
}

// idleRow returns an empty row for a long time without events. It does not show the
// changes of the later row yet.
func idleRow(before, after row) row {
	return row{lives: before.lives, twoHolders: before.twoHolders && after.twoHolders}
}

// drawOmission draws a note about n operations omitted before the row.
func (d *diagram) drawOmission(w *bufio.Writer, n int, r row) {
	c := newCanvas(d.o.width())
	text := d.plainEllipses(d.omission(n))
	for lane := range r.lives {
		c.text(d.x(lane), ".", faint)
	}
	c.text(d.x(0)+2, text+" ", faint)
	fmt.Fprintln(w, c.render(d.o))
}

// fitLabel returns the first label of at most n columns, or cuts the last one.
func (d *diagram) fitLabel(labels []string, n int) string {
	for _, l := range labels {
		if textWidth(l) <= n {
			return l
		}
	}
	return d.o.truncate(labels[len(labels)-1], max(n, 1))
}

// drawArrow draws a line from lane to lane. Its label is near the sender, and
// crosses no more lanes than necessary.
func (d *diagram) drawArrow(c canvas, r row, m mark) {
	x1, x2 := d.x(m.from), d.x(m.to)
	g := d.glyphs
	line := g.line
	if m.unknown {
		line = g.dotted
	}
	lo, hi := min(x1, x2), max(x1, x2)
	for x := lo + 1; x < hi; x++ {
		c.set(x, line, m.style)
	}
	for lane, l := range r.lives {
		if x := d.x(lane); x > lo && x < hi {
			c.set(x, g.cross[l], m.style)
		}
	}
	room := hi - lo - arrowEnds
	if room < 1 {
		room = 1
	}
	label := d.fitLabel(m.labels, room)
	if x1 < x2 {
		c.set(x1, g.right[r.lives[m.from]], plain)
		c.set(x2-1, g.headR, m.style)
		c.text(x1+2, " "+label+" ", m.style)
	} else {
		c.set(x1, g.left[r.lives[m.from]], plain)
		c.set(x2+1, g.headL, m.style)
		c.text(x1-1-textWidth(label)-2, " "+label+" ", m.style)
	}
}

// overflows reports whether a mark needs a whole label, and has none of at most n columns.
func (m mark) overflows(n int) bool { return m.whole && textWidth(m.labels[len(m.labels)-1]) > n }

// drawAtSender writes the label of an arrow beside its sender, across the other lanes.
func (d *diagram) drawAtSender(c canvas, r row, m mark) {
	x, line := d.x(m.from), string(d.glyphs.line)
	if m.unknown {
		line = string(d.glyphs.dotted)
	}
	if m.from == 0 {
		c.set(x, d.glyphs.right[r.lives[m.from]], plain)
		c.text(x+1, line+" "+d.fitLabel(m.labels, d.o.width()-x-4)+" ", m.style)
		return
	}
	text := " " + d.fitLabel(m.labels, x-d.x(0)-4) + " " + line
	c.set(x, d.glyphs.left[r.lives[m.from]], plain)
	c.text(x-textWidth(text), text, m.style)
}

// drawNote writes text at a lane: to its right, or to the left of the last lane.
func (d *diagram) drawNote(c canvas, m mark) {
	x := d.x(m.from)
	if m.sign != 0 {
		c.set(x, m.sign, m.style)
	}
	if last := m.from == len(d.lanes)-1 && m.from > 0; d.ofService && m.from > 0 && (last || textWidth(m.labels[0]) > d.o.width()-x-2) {
		label := " " + d.fitLabel(m.labels, x-d.x(0)-3)
		c.text(x-1-textWidth(label), label, m.style)
		return
	} else if last {
		label := d.fitLabel(m.labels, x-d.x(m.from-1)-3)
		c.text(x-1-textWidth(label), label, m.style)
		return
	}
	room := d.o.width() - x - 2
	if !m.wide && m.from+1 < len(d.lanes) {
		room = d.x(m.from+1) - x - 3
	}
	c.text(x+2, d.fitLabel(m.labels, room)+" ", m.style)
}

// drawLostArrow draws a request that never arrived. Its labels are the request and
// the reason.
func (d *diagram) drawLostArrow(c canvas, r row, m mark) {
	x := d.x(m.from)
	line, end := d.glyphs.line, d.glyphs.lost
	if m.unknown {
		line, end = d.glyphs.dotted, '?'
	}
	c.set(x, d.glyphs.right[r.lives[m.from]], plain)
	c.set(x+1, line, m.style)
	c.text(x+2, " "+m.labels[0]+" ", m.style)
	column := x + 4 + textWidth(m.labels[0])
	c.set(column, line, m.style)
	c.set(column+1, end, m.style)
	c.text(column+2, " "+d.o.truncate(m.labels[1], d.o.width()-column-4)+" ", m.style)
}

// drawLegend explains the signs in the picture, and says what is missing.
func (d *diagram) drawLegend(w *bufio.Writer, both bool) {
	var held, froze, ended, dotted bool
	for _, r := range d.rows {
		for _, l := range r.lives {
			held = held || l == holds
			froze = froze || l == frozen
		}
		for _, m := range r.marks {
			ended = ended || m.sign == d.glyphs.expiry
			dotted = dotted || m.unknown
		}
	}
	g := d.glyphs
	one, two := d.meanings()
	var signs []string
	for _, s := range []struct {
		shown bool
		sign  rune
		means string
	}{
		{held, g.lives[holds], one},
		{froze, g.lives[frozen], "paused"},
		{both, g.both, two},
		{ended, g.expiry, "earliest end of a lease"},
		{dotted, g.dotted, "outcome unknown"},
	} {
		if s.shown {
			signs = append(signs, string(s.sign)+" "+s.means)
		}
	}
	if len(signs) > 0 {
		fmt.Fprintln(w)
		line := ""
		for _, s := range signs {
			if line != "" && textWidth(line)+4+textWidth(s) > d.o.width() {
				fmt.Fprintln(w, line)
				line = ""
			}
			if line == "" {
				line = strings.Repeat(" ", margin) + s
			} else {
				line += "   " + s
			}
		}
		fmt.Fprintln(w, line)
	}
	remark := func(format string, args ...any) {
		for _, line := range wrap(fmt.Sprintf(format, args...), d.o.width()-margin) {
			fmt.Fprintf(w, "%*s%s\n", margin, "", line)
		}
	}
	for _, e := range d.unapplied() {
		remark("%s's write %s was answered ok, but the resource never applied it.", d.o.sanitize(e.client.name), d.formatValue(e.Value))
	}
	switch n := len(d.hiddenClients); n {
	case 0:
	case 1:
		remark("1 other client is not shown.")
	default:
		remark("%d other clients are not shown.", n)
	}
}

// unapplied returns the first few writes that were answered ok but are missing
// from the resource's record, if it keeps one.
func (d *diagram) unapplied() []*operation {
	const most = 4
	var all []*operation
	for _, op := range d.writes {
		if op.ok {
			all = append(all, op)
		}
	}
	sort.Slice(all, func(i, j int) bool { return all[i].Index < all[j].Index })
	return all[:min(len(all), most)]
}
