package copies

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/sys/logfile"
)

// Limits for the output of commands, in bytes.
const (
	longestLine = 64 << 10 // the rest of a line is dropped
	longestTail = 8 << 10
)

// newOutput returns both ends of a command's output. Most programs write each line to a terminal at
// once, but collect many before they write to a pipe.
func newOutput(terminal bool) (output, sink *os.File, err error) {
	if !terminal {
		return os.Pipe()
	}
	if output, sink, err = openTerminal(); err != nil {
		return nil, nil, fmt.Errorf("open a pseudo-terminal: %w", err)
	}
	return output, sink, nil
}

// awaitOutput waits until an output has been read. It gives up soon, since children may keep it open.
func awaitOutput(read <-chan struct{}) {
	select {
	case <-read:
	case <-time.After(300 * time.Millisecond):
	}
}

// escapes matches the sequences with which programs colour their output and move the cursor.
var escapes = regexp.MustCompile("\x1b(?:\\[[0-?]*[ -/]*[@-~]|\\][^\a\x1b]*(?:\a|\x1b\\\\))")

// eachLine calls f with the plain text of each line, until the output ends.
func eachLine(output io.Reader, f func(line string)) {
	in := bufio.NewReaderSize(output, longestLine)
	for continued := false; ; {
		text, more, err := in.ReadLine()
		if err != nil {
			return // a terminal ends with an error
		}
		if line := strings.TrimRight(string(text), "\r"); !continued {
			if strings.Contains(line, "\x1b") {
				line = escapes.ReplaceAllString(line, "")
			}
			f(line)
		}
		continued = more
	}
}

// tail keeps the end of an output. Its methods may be called concurrently.
type tail struct {
	mu   sync.Mutex
	text []byte
}

func (t *tail) add(line string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.text = append(append(t.text, line...), '\n'); len(t.text) > 2*longestTail {
		t.text = append(t.text[:0], t.text[len(t.text)-longestTail:]...)
	}
}

// leadingTime matches the date and time with which many log lines begin.
var leadingTime = regexp.MustCompile(`^\[?(?:[\d/-]{8,10}[ T])?\d\d:\d\d:\d\d\S* +`)

// lastWords returns the line that best explains a failure.
func (t *tail) lastWords() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.TrimRight(leadingTime.ReplaceAllString(client.LastWordsIn(string(t.text)), ""), ". ")
}

// describe says how a command failed, with its last words. It returns "" if err is nil.
func (p *player) describe(err error, t *tail) string {
	if err == nil {
		return ""
	}
	if words := t.lastWords(); words != "" && !strings.HasPrefix(err.Error(), "signal: ") {
		return fmt.Sprintf("%s (%v)", words, err)
	}
	return err.Error()
}

// openLog opens a log file in the run's folder. The file stays open until the run ends.
func (p *player) openLog(name string) (*logfile.File, error) {
	f, err := logfile.Open(filepath.Join(p.logs, name+".log"))
	if err != nil {
		return nil, err
	}
	p.cleanups = append(p.cleanups, f.Close)
	return f, nil
}

// keep hides the secrets in a line, and adds it to a log and a tail. The log has the time of its
// arrival, as the diagram shows it.
func (p *player) keep(line string, l *logfile.File, t *tail) {
	line = p.secrets.Hide(line)
	t.add(line)
	fmt.Fprintf(l, "%9.1f  %s\n", p.now().Seconds()*1e3, line) // a full disk must not block the program
}
