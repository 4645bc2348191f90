package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/reports"
)

const (
	redrawEvery    = 100 * time.Millisecond
	plainEvery     = 15 * time.Second // interval of progress lines if the display is not redrawn
	longestSilence = 5 * time.Minute  // some CI systems end a job that writes nothing for ten minutes
	mostActive     = 8                // largest number of runs shown at once
)

// live shows the progress of a long command on standard error. On a terminal it
// redraws a few lines; elsewhere it appends lines. Its methods may be called
// concurrently.
type live struct {
	w      io.Writer
	width  func() (columns int, redraw bool) // called for each update, because the size of the window may change
	color  bool
	now    func() time.Time
	silent bool // the option reported, for searches that report each run

	mu sync.Mutex
	liveOptions
	begun       time.Time
	made        int       // runs that have ended
	ended       time.Time // when the last run ended
	bad         int       // ended runs that count, see liveOptions.counts
	unproved    int       // ended runs that proved nothing
	wrote       time.Time // when the last permanent line was written
	step        string    // see Step
	expected    time.Time // when the search may end, by its latest step
	active      []*activity
	drawn       []string  // what is on the terminal now
	told        []string  // the news of the last plain update, without times
	changed     time.Time // when a plain update last had news
	interrupted bool

	quit, gone chan struct{}
	closing    sync.Once
}

// liveOptions say what to show.
type liveOptions struct {
	total    int       // planned runs; 0 if unknown
	deadline time.Time // no run begins after this time; zero if unknown
	counts   string    // word for the runs counted in live.bad, such as "violation"
	// reported means that standard output reports each run as soon as it ends, so live
	// writes no line when a run begins or ends.
	reported bool
}

// activity is a run in progress.
type activity struct {
	live  *live
	title string
	place int // number of the run, from 1; 0 is not shown

	mu      sync.Mutex // never held while writing to the terminal, because the run waits for it
	begun   time.Time
	phase   string
	grants  int
	effects record.Faults
}

// live shows the progress of a command until close is called. When ctx ends, it shows that
// the command is interrupted.
func (a *app) live(ctx context.Context, o liveOptions) *live {
	w := a.stderr
	if a.quiet {
		w = io.Discard
	}
	l := newLive(w, o, func() (int, bool) {
		columns, tty := terminal(w)
		return columns, tty && os.Getenv("TERM") != "dumb" && os.Getenv("CI") == ""
	}, time.Now)
	l.color = os.Getenv("NO_COLOR") == ""
	go func() {
		defer close(l.gone)
		ticks := time.NewTicker(redrawEvery)
		defer ticks.Stop()
		ended := ctx.Done()
		for {
			select {
			case <-ticks.C:
				l.tick()
			case <-ended:
				ended = nil
				l.interrupt()
			case <-l.quit:
				return
			}
		}
	}()
	return l
}

func newLive(w io.Writer, o liveOptions, width func() (int, bool), now func() time.Time) *live {
	return &live{w: w, liveOptions: o, silent: o.reported, width: width, now: now, begun: now(), wrote: now(), quit: make(chan struct{}), gone: make(chan struct{})}
}

// close stops the display and clears it from the terminal. It may be called again.
func (l *live) close() {
	l.closing.Do(func() {
		close(l.quit)
		<-l.gone
		l.mu.Lock()
		defer l.mu.Unlock()
		l.clear()
	})
}

// print clears the redrawn lines and calls f, which writes permanent output. The next tick
// draws the lines again.
func (l *live) print(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clear()
	f()
	l.wrote = l.now()
}

// Begin implements explore.Progress. The counts begin again.
func (l *live) Begin(cases int, until time.Time, eachRun bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.total, l.deadline, l.reported = cases, until, l.silent || !eachRun // generated cases are too many for a line each
	l.begun, l.made, l.bad, l.unproved = l.now(), 0, 0, 0
}

// Follow implements explore.Progress.
func (l *live) Follow(c explore.Case, place int) explore.Follower { return l.begin(c.String(), place) }

// Shrunk implements explore.Progress.
func (*live) Shrunk(explore.Case) {}

// showStep is explore.Test.OnStep.
func (l *live) showStep(words string, left time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.step, l.expected = words, l.now().Add(left)
}

// begin reports that a run begins. place is its number, from 1; 0 is not shown.
func (l *live) begin(title string, place int) *activity {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	act := &activity{live: l, title: printable(title), place: place, begun: now, phase: "starting"}
	l.active = append(l.active, act)
	if _, redraw := l.width(); !redraw && !l.reported && place > 0 {
		l.line(act.name()+": started", "")
	}
	return act
}

// Observe implements explore.Follower.
func (act *activity) Observe(e history.Event) {
	act.mu.Lock()
	defer act.mu.Unlock()
	act.effects.Observe(e)
	switch {
	case e.Process != history.Harness:
		act.phase = "running"
		if e.F == history.Acquire && e.Type == history.OK {
			act.grants++
		}
	case e.F == worklog.LaunchEvent:
		act.phase = "running"
	case e.F == history.Run: // an activity may have many runs
		act.phase, act.grants, act.effects = "starting", 0, record.Faults{}
	case e.F == history.Close && e.Until == 0: // not just one client that ended by itself
		act.phase = "ending"
	case e.F == record.EndEvent:
		act.phase = "checking"
	}
}

// enter sets the phase of an activity that has no events to observe.
func (act *activity) enter(phase string) {
	act.mu.Lock()
	defer act.mu.Unlock()
	act.phase = phase
}

// End implements explore.Follower.
func (act *activity) End(word string, bad, unproved bool) {
	l := act.live
	l.mu.Lock()
	l.made++
	l.ended = l.now()
	if bad {
		l.bad++
	}
	if unproved {
		l.unproved++
	}
	l.mu.Unlock()
	act.Leave(word)
}

// Leave implements explore.Follower.
func (act *activity) Leave(word string) {
	l := act.live
	l.mu.Lock()
	defer l.mu.Unlock()
	l.active = slices.DeleteFunc(l.active, func(o *activity) bool { return o == act })
	now := l.now()
	if _, redraw := l.width(); !redraw && !l.reported && act.place > 0 {
		summary := l.summary(now)
		if l.total == 1 {
			summary = ""
		}
		l.line(act.name()+": "+printable(word), summary)
	}
}

func (act *activity) name() string {
	switch {
	case act.place == 0 || act.live.total == 1:
		return act.title
	case act.live.total == 0:
		return fmt.Sprintf("%d %s", act.place, act.title)
	}
	return fmt.Sprintf("%d/%d %s", act.place, act.live.total, act.title)
}

// state describes the run's phase and the faults in effect.
func (act *activity) state(now time.Time) string {
	act.mu.Lock()
	s := act.phase
	if d := now.Sub(act.begun).Round(time.Second); d > 0 {
		s += fmt.Sprintf(" for %v", d)
	}
	if act.grants > 0 {
		s += ", " + reports.Counted(act.grants, "grant")
	}
	faults := act.effects.Now()
	act.mu.Unlock()
	if len(faults) > 0 {
		s += ", under " + strings.Join(faults, ", ")
	}
	return printable(s)
}

// interrupt reports that no more runs will begin.
func (l *live) interrupt() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.interrupted = true
	if _, redraw := l.width(); !redraw {
		l.line(interruptNote, "")
	}
}

const interruptNote = "interrupted: ending the current runs cleanly and keeping their records (a second signal stops them at once)"

// tick updates the display.
func (l *live) tick() {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	if columns, redraw := l.width(); redraw {
		l.draw(l.picture(now), columns)
		return
	}
	if now.Sub(l.wrote) >= plainEvery {
		l.tellNews(now)
	}
}

// tellNews writes the lines of progress that have changed in more than their times. Without news, it shows
// ever more rarely that the command is alive.
func (l *live) tellNews(now time.Time) {
	var current []string
	tell := func(news, line string) {
		if !slices.Contains(l.told, news) && !slices.Contains(current, news) { // parallel runs may be in the same state
			l.line(line, "")
			l.changed = now
		}
		current = append(current, news)
	}
	for _, act := range l.active[:min(len(l.active), mostActive)] {
		tell(act.name()+": "+act.state(act.begun), act.name()+": "+act.state(now))
	}
	if s := l.summary(now); s != "" || len(l.active) == 0 {
		tell(l.results(), cmp.Or(s, "no run has ended yet"))
	}
	l.told = current
	unchanged := now.Sub(l.changed)
	pause := min(max(unchanged/2, 2*plainEvery), longestSilence)
	if now.Sub(l.wrote) >= pause {
		l.line(fmt.Sprintf("still at work after %v", now.Sub(l.begun).Round(time.Second)), "")
	}
}

// line writes a permanent line.
func (l *live) line(text, summary string) {
	if summary != "" {
		text += "; " + summary
	}
	fmt.Fprintln(l.w, text)
	l.wrote = l.now()
}

// picture returns the lines to draw on a terminal.
func (l *live) picture(now time.Time) []string {
	var lines []string
	for i, act := range l.active {
		if i == mostActive {
			lines = append(lines, fmt.Sprintf("  and %d more", len(l.active)-i))
			break
		}
		lines = append(lines, "  "+act.name()+": "+act.state(now))
	}
	if s := l.summary(now); s != "" {
		lines = append(lines, "  "+s)
	}
	if l.interrupted {
		lines = append(lines, "  "+interruptNote)
	}
	return lines
}

// summary returns the results so far and the time left.
func (l *live) summary(now time.Time) string {
	results, left := l.results(), l.left(now)
	switch {
	case left <= 0:
		return results
	case results == "":
		return roughly(left) + " left"
	}
	return results + ", " + roughly(left) + " left"
}

// results returns the current step and the results so far.
func (l *live) results() string {
	var parts []string
	if l.step != "" {
		parts = append(parts, l.step)
	}
	noVerdict := l.made > 0 && l.unproved == l.made && l.bad == 0
	switch {
	case noVerdict: // "no violation" would sound like a pass
		parts = append(parts, "no verdict in "+reports.Counted(l.made, "run")+" so far")
	case l.made > 0 && l.counts == "":
		parts = append(parts, reports.Counted(l.made, "run")+" so far")
	case l.made > 0:
		parts = append(parts, fmt.Sprintf("%s in %s so far", reports.Counted(l.bad, l.counts), reports.Counted(l.made, "run")))
	}
	if l.unproved > 0 && !noVerdict {
		parts = append(parts, fmt.Sprintf("%d proved nothing", l.unproved))
	}
	return strings.Join(parts, ", ")
}

// left returns the remaining time: until the deadline, or else estimated from the
// runs so far. 0 means unknown.
func (l *live) left(now time.Time) time.Duration {
	if l.step != "" && (l.deadline.IsZero() || l.expected.Before(l.deadline)) {
		return l.expected.Sub(now)
	}
	if !l.deadline.IsZero() {
		return l.deadline.Sub(now)
	}
	if l.made == 0 || l.total == 0 {
		return 0
	}
	took := l.ended.Sub(l.begun)
	return took*time.Duration(l.total-l.made)/time.Duration(l.made) - now.Sub(l.ended)
}

// draw replaces the lines drawn before.
func (l *live) draw(lines []string, columns int) {
	for i, line := range lines {
		if cut := []rune(line); len(cut) >= columns {
			lines[i] = string(cut[:max(columns-1, 0)])
		}
	}
	if slices.Equal(lines, l.drawn) {
		return
	}
	var b strings.Builder
	b.WriteString(l.back())
	for _, line := range lines {
		if l.color {
			line = "\x1b[2m" + line + "\x1b[0m"
		}
		b.WriteString(line + "\n")
	}
	fmt.Fprint(l.w, b.String())
	l.drawn = lines
}

// clear erases the drawn lines.
func (l *live) clear() {
	fmt.Fprint(l.w, l.back())
	l.drawn = nil
}

// back returns the escape sequence that erases the drawn lines.
func (l *live) back() string {
	if len(l.drawn) == 0 {
		return ""
	}
	return fmt.Sprintf("\x1b[%dA\r\x1b[J", len(l.drawn))
}

// roughly rounds a duration up to a readable one.
func roughly(d time.Duration) string {
	step := time.Second
	if d > 10*time.Minute {
		step = time.Minute
	}
	d = (d + step - 1).Truncate(step)
	if d > 10*time.Minute {
		return strings.TrimSuffix(d.String(), "0s")
	}
	return d.String()
}

// printable replaces control characters, which could move the cursor.
func printable(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, s)
}
