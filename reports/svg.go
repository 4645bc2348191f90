package reports

import (
	"bufio"
	"encoding/xml"
	"fmt"
	"io"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
)

// Dimensions of the SVG form, in pixels.
const (
	svgTime      = 74  // right edge of the times
	svgFirst     = 110 // first lifeline
	svgLane      = 250 // between lifelines
	svgHead      = 50  // above the first row
	svgRow       = 27
	svgGlyph     = 6.9  // approximate width of a character
	svgMonospace = 7.25 // width that no character of a long text exceeds
	svgMargin    = 230  // space for notes, right of the last lifeline
)

var svgStyles = [...]string{plain: "currentColor", bad: "#d1242f", good: "#1a7f37", cold: "#8250df", faint: "#7d8590"}

const svgStyle = `<style>svg{color:#1f2328;background:#fff}@media (prefers-color-scheme:dark){svg{color:#e6edf3;background:#0d1117}}</style>`

// svgPlates is the style of the plates behind requests.
const svgPlates = `<style>.plate{fill:#fff}@media (prefers-color-scheme:dark){.plate{fill:#0d1117}}</style>`

// SVG writes the diagram as a picture that shows the same as Diagram. With
// o.Embedded, it has no style of its own and inherits its colour.
func SVG(w io.Writer, events []history.Event, rep *checker.Report, o Options) error {
	p := &picture{diagram: buildDiagram(events, rep, o), w: bufio.NewWriter(w)}
	p.draw()
	return p.w.Flush()
}

type picture struct {
	*diagram
	w *bufio.Writer
}

func (p *picture) x(lane int) int { return svgFirst + lane*svgLane }

func (p *picture) width() int { return p.x(len(p.lanes)-1) + svgMargin }

func (p *picture) printf(format string, args ...any) { fmt.Fprintf(p.w, format, args...) }

func (p *picture) text(x, y float64, anchor string, s style, bold bool, t string) {
	weight := ""
	if bold {
		weight = ` font-weight="600"`
	}
	p.printf(`<text x="%.1f" y="%.1f" text-anchor="%s" fill="%s"%s>%s</text>`+"\n", x, y, anchor, svgStyles[s], weight, escape(t))
}

// escape makes text safe for an element or an attribute, even if it contains
// characters that XML forbids.
func escape(s string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(s)) // a Builder never fails
	return b.String()
}

func (p *picture) draw() {
	steps, rest := p.steps()
	lines := len(steps)
	for _, s := range steps {
		if s.omitted != 0 || s.idle > 0 {
			lines++
		}
	}
	if rest > 0 {
		lines++
	}
	width := p.width()
	height := svgHead + lines*svgRow + 40
	var what []string
	for lane := range p.lanes {
		what = append(what, p.title(lane))
	}
	p.printf(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" width="%d" height="%d" role="img" font-family="ui-monospace,SFMono-Regular,Menlo,Consolas,monospace" font-size="12" color="inherit">`+"\n", width, height, width, height)
	p.printf("<title>Sequence of events between %s</title>\n", escape(strings.Join(what, ", ")))
	if !p.o.Embedded {
		p.printf("%s\n", svgStyle)
		if p.o.Diagnosis != nil {
			p.printf("%s\n", svgPlates)
		}
	}
	p.printf(`<defs><pattern id="frozen" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"><rect width="3" height="6" fill="%s"/></pattern></defs>`+"\n", svgStyles[cold])
	if len(steps) == 0 {
		p.text(20, 20, "start", plain, false, "The history has no client operations.")
		p.printf("</svg>\n")
		return
	}
	p.text(svgTime-6, 16, "end", faint, false, "ms")
	for lane, title := range p.lanes {
		x, anchor := p.x(lane), "middle"
		if lane == 0 && len(title) > len("client web-a") { // it would cover the heading of the times
			x, anchor = svgTime, "start"
		}
		p.text(float64(x), 16, anchor, plain, true, p.o.truncate(title, 32))
		sub := ""
		switch lane {
		case p.resourceLane:
			sub = p.o.Resource
		case service:
			sub = p.o.Service
		}
		if sub != "" {
			p.text(float64(p.x(lane)), 31, "middle", faint, false, p.o.truncate(p.o.sanitize(sub), 32))
		}
	}
	y := float64(svgHead)
	for i, s := range steps {
		switch {
		case s.omitted != 0:
			p.drawOmission(y, s.omitted, s.row)
			y += svgRow
		case s.idle > 0:
			p.drawLifelines(y, idleRow(steps[i-1].row, s.row))
			p.text(float64(p.x(0)+12), y+svgRow/2+5, "start", faint, false, p.later(s))
			y += svgRow
		}
		p.drawLifelines(y, s.row)
		p.drawMarks(y, s.row)
		if p.o.Embedded && s.time >= 0 {
			p.printf(`<rect data-from="%d" x="4" y="%.1f" width="%d" height="%d" fill="transparent"/>`+"\n", s.time, y, p.x(len(p.lanes)-1)+12, svgRow)
		}
		y += svgRow
	}
	if rest > 0 {
		p.drawOmission(y, rest, steps[len(steps)-1].row)
		y += svgRow
	}
	p.drawLegend(y + 18)
	p.printf("</svg>\n")
}

func (p *picture) drawOmission(y float64, n int, r row) {
	for lane := range r.lives {
		p.printf(`<line x1="%d" y1="%.1f" x2="%d" y2="%.1f" stroke="%s" stroke-dasharray="2 4"/>`+"\n", p.x(lane), y, p.x(lane), y+svgRow, svgStyles[faint])
	}
	p.text(float64(p.x(0)+12), y+svgRow/2+4, "start", faint, false, p.omission(n))
}

func (p *picture) drawLifelines(y float64, r row) {
	if r.twoHolders {
		p.printf(`<rect x="%d" y="%.1f" width="%d" height="%d" fill="%s" fill-opacity="0.13"/>`+"\n", svgTime, y, p.x(len(p.lanes)-1)-svgTime+16, svgRow, svgStyles[bad])
		p.printf(`<rect x="%d" y="%.1f" width="4" height="%d" fill="%s"/>`+"\n", svgTime, y, svgRow, svgStyles[bad])
	}
	for lane, l := range r.lives {
		x := p.x(lane)
		switch l {
		case idle:
			p.printf(`<line x1="%d" y1="%.1f" x2="%d" y2="%.1f" stroke="%s"/>`+"\n", x, y, x, y+svgRow, svgStyles[faint])
		case holds:
			p.printf(`<rect x="%d" y="%.1f" width="8" height="%d" fill="#1f6feb"/>`+"\n", x-4, y, svgRow)
		case frozen:
			p.printf(`<rect x="%d" y="%.1f" width="10" height="%d" fill="url(#frozen)" stroke="%s"/>`+"\n", x-5, y, svgRow, svgStyles[cold])
		}
	}
}

func (p *picture) drawMarks(y float64, r row) {
	mid := y + svgRow/2 + 5
	if r.time >= 0 {
		p.text(svgTime-6, mid, "end", plain, false, milliseconds(r.time))
	}
	for _, m := range r.marks {
		x1, x2 := float64(p.x(m.from)), float64(p.x(m.to))
		bold := m.style == bad || m.style == good
		switch {
		case m.wire:
			p.drawWire(mid, m)
		case m.lost:
			p.text(x1+12, mid, "start", m.style, false, p.o.truncate(m.label()+" (lost on the way)", 60))
		case m.from == m.to:
			if m.sign != 0 {
				p.printf(`<path d="M%.1f %.1f l6 6 l-6 6 l-6 -6 z" fill="%s"/>`+"\n", x1, mid-10, svgStyles[cold])
			}
			room := (svgLane - 24) / svgGlyph
			if m.wide {
				room = 80
			}
			p.text(x1+12, mid, "start", m.style, true, p.fitLabel(m.labels, int(room)))
		default:
			dir := 1.0
			if x2 < x1 {
				dir = -1
			}
			dash := ""
			if m.unknown {
				dash = ` stroke-dasharray="4 4"`
			}
			p.printf(`<line x1="%.1f" y1="%.1f" x2="%.1f" y2="%.1f" stroke="%s"%s/>`+"\n", x1+6*dir, mid+4, x2-10*dir, mid+4, svgStyles[m.style], dash)
			p.printf(`<path d="M%.1f %.1f l%.1f -4 v8 z" fill="%s"/>`+"\n", x2-5*dir, mid+4, -8*dir, svgStyles[m.style])
			anchor := "start"
			if dir < 0 {
				anchor = "end"
			}
			room := int((max(x1, x2) - min(x1, x2) - 30) / svgGlyph)
			if m.overflows(room) { // it goes on above the next lane
				room = min(textWidth(m.labels[len(m.labels)-1]), 2*room)
			}
			p.text(x1+14*dir, mid, anchor, m.style, bold, p.fitLabel(m.labels, room))
		}
	}
}

// drawLegend explains the signs.
func (p *picture) drawLegend(y float64) {
	one, two := p.meanings()
	p.printf(`<rect x="%d" y="%.1f" width="8" height="12" fill="#1f6feb"/>`, svgTime, y-10)
	p.text(svgTime+14, y, "start", faint, false, one)
	p.printf(`<rect x="%d" y="%.1f" width="10" height="12" fill="url(#frozen)" stroke="%s"/>`, svgTime+155, y-10, svgStyles[cold])
	p.text(svgTime+171, y, "start", faint, false, "paused")
	p.printf(`<rect x="%d" y="%.1f" width="18" height="12" fill="%s" fill-opacity="0.3"/>`, svgTime+240, y-10, svgStyles[bad])
	p.text(svgTime+264, y, "start", faint, false, two)
}
