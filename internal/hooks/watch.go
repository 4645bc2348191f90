package hooks

import (
	"context"
	"slices"
	"strings"
	"time"
)

// AnyLine pauses a thread before the next hooked line that runs.
const AnyLine = "*"

// Step is one thread before one line.
type Step struct{ Thread, Line string }

// Watch follows the lines that a process executes, and pauses its threads. It belongs to the goroutine of its Link.
type Watch struct {
	link    *Link
	stepped chan struct{} // has an entry after a step

	// The mutex of the link guards the rest.
	steps []Step
	count int
	armed *Pause
}

// Pause is a thread that waits before a line. Its other fields are valid when Reached is closed.
type Pause struct {
	Reached chan struct{}
	Step
	Name string // of the thread
	// First says whether the thread was the first to run a line since Arm. After a call, that is its caller.
	First bool

	first string
}

// IsReached reports whether a thread has come to the line.
func (p *Pause) IsReached() bool {
	select {
	case <-p.Reached:
		return true
	default:
		return false
	}
}

// Watch begins to follow the process. The caller must end the watch, unless there is an error.
func (l *Link) Watch(ctx context.Context) (*Watch, error) {
	if err := l.Obstacle(); err != nil {
		return nil, err
	}
	w := &Watch{link: l, stepped: make(chan struct{}, 1)}
	l.mu.Lock()
	l.watch = w
	l.mu.Unlock()
	return w, l.ask(ctx, "watch")
}

// noteStep handles the words of a message "at" or "paused".
func (l *Link) noteStep(words string, paused bool) {
	const mostSteps = 100_000 // a busy loop has no end
	thread, rest, _ := strings.Cut(words, " ")
	line, name, _ := strings.Cut(rest, " ")
	l.mu.Lock()
	defer l.mu.Unlock()
	w := l.watch
	if w == nil {
		return
	}
	w.count++
	if len(w.steps) < mostSteps {
		w.steps = append(w.steps, Step{thread, line})
	}
	if p := w.armed; p != nil && p.first == "" {
		p.first = thread
	}
	if p := w.armed; p != nil && paused {
		p.Step = Step{thread, line}
		p.Name = name
		p.First = p.first == thread
		w.armed = nil
		close(p.Reached)
	}
	select {
	case w.stepped <- struct{}{}:
	default:
	}
}

// Arm pauses the next thread that reaches a line. No thread reaches the line "". An earlier pause must have been
// reached or disarmed.
func (w *Watch) Arm(ctx context.Context, line string) (*Pause, error) {
	p := &Pause{Reached: make(chan struct{})}
	w.link.mu.Lock()
	w.armed = p
	w.link.mu.Unlock()
	return p, w.link.ask(ctx, "arm "+line)
}

// Disarm withdraws the last pause, unless a thread has reached it. Afterwards [Pause.IsReached] no longer changes.
func (w *Watch) Disarm(ctx context.Context) error { return w.link.ask(ctx, "arm ") }

// Resume lets a paused thread go on.
func (w *Watch) Resume(ctx context.Context, p *Pause) error {
	return w.link.ask(ctx, "resume "+p.Thread)
}

// Count returns the number of steps so far.
func (w *Watch) Count() int {
	w.link.mu.Lock()
	defer w.link.mu.Unlock()
	return w.count
}

// Steps returns the steps so far, in their order.
func (w *Watch) Steps() []Step {
	w.link.mu.Lock()
	defer w.link.mu.Unlock()
	return slices.Clone(w.steps)
}

// AwaitStep returns when there are more than n steps, or after a limit.
func (w *Watch) AwaitStep(ctx context.Context, n int, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for w.Count() <= n && ctx.Err() == nil {
		select {
		case <-w.stepped:
		case <-ctx.Done():
		}
	}
}

// AwaitQuiet returns when no line has run for some time, when stop is closed, or after a limit.
func (w *Watch) AwaitQuiet(ctx context.Context, quiet, limit time.Duration, stop <-chan struct{}) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		select {
		case <-w.stepped:
			continue
		case <-time.After(quiet):
		case <-stop:
		case <-ctx.Done():
		}
		return
	}
}

// End resumes all threads, and stops following the process. It may be called again.
func (w *Watch) End(ctx context.Context) error {
	w.link.mu.Lock()
	ended := w.link.watch != w
	w.link.watch = nil
	w.link.mu.Unlock()
	if ended {
		return nil
	}
	return w.link.ask(ctx, "rest")
}
