package reports

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/history"
)

// addSenders adds to names the clients whose requests the diagram shows.
func (d *diagram) addSenders(names []string, events []history.Event) []string {
	for _, x := range d.exchanges {
		acts := slices.ContainsFunc(events, func(e history.Event) bool { return e.Process == x.Client })
		if acts && !slices.Contains(names, x.Client) && len(names) < 4 {
			names = append(names, x.Client)
		}
	}
	return names
}

// addExchanges draws what went over the wire before the given time.
func (d *diagram) addExchanges(time int64) {
	for ; len(d.exchanges) > 0 && d.exchanges[0].Time < time; d.exchanges = d.exchanges[1:] {
		x := d.exchanges[0]
		d.addExpiries(x.Time)
		sender, arrow := x.Client, " → "
		if x.Server != "" {
			sender += " to " + x.Server
		}
		if d.o.ASCII {
			arrow = " -> "
		}
		m := mark{from: service, to: service, style: faint, wire: true}
		m.labels = []string{d.o.sanitize(sender + ": " + d.plainEllipses(x.Request)), d.o.sanitize(arrow + cmp.Or(x.Answer, "no response"))}
		if c := d.clients[x.Client]; c != nil {
			m.from = c.lane
		}
		if x.Harmful {
			m.style = bad
		}
		d.addRow(history.Event{Index: -1, Time: x.Time, Type: history.Info, Process: history.Harness}, x.Time, m)
		d.rows[len(d.rows)-1].essential, d.rows[len(d.rows)-1].decisive = true, true
	}
}

func (d *diagram) plainEllipses(text string) string {
	return strings.ReplaceAll(text, unicodeGlyphs.ellipsis, d.glyphs.ellipsis)
}

// wireText returns a request and its answer in at most n columns. It shortens only the request.
func (d *diagram) wireText(m mark, n int) string {
	return d.o.truncate(m.labels[0], max(n-textWidth(m.labels[1]), 1)) + m.labels[1]
}

// drawWire writes a request between its client and the service, or further left if it is long. It
// covers lifelines.
func (d *diagram) drawWire(c canvas, m mark) {
	text := d.wireText(m, d.o.width()-d.x(0)-2)
	c.text(min(d.x(min(m.from, m.to))+2, d.o.width()-textWidth(text)), text+" ", m.style)
}

// drawWire writes a request like diagram.drawWire, on a plate that hides the lifelines.
func (p *picture) drawWire(y float64, m mark) {
	text := p.wireText(m, int(float64(p.width()-p.x(0)-24)/svgMonospace))
	width := float64(textWidth(text)) * svgMonospace
	x := min(float64(p.x(min(m.from, m.to))+12), float64(p.width())-width-8)
	p.printf(`<rect class="plate" x="%.1f" y="%.1f" width="%.1f" height="19" rx="4" stroke="%s"/>`+"\n", x-4, y-13, width+8, svgStyles[m.style])
	if m.style == faint {
		m.style = plain // the frame is faint enough
	}
	p.text(x, y, "start", m.style, m.style == bad, text)
}
