package client

import (
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/logfile"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// lastWordsWithin is how many bytes at the end of a log are searched for its last words.
const lastWordsWithin = 1 << 20

// OpenLog returns a standard error for a client. What the client writes there is appended to
// the [logfile.File] at path, without secrets. The caller must close stderr once the client has
// started, and call finish once it has ended. The file is complete when finish returns.
func OpenLog(path string, secrets secret.Set) (stderr *os.File, finish func(), err error) {
	file, err := logfile.Open(path)
	if err != nil {
		return nil, nil, err
	}
	return pipeTo(file, secrets, io.Discard)
}

// pipeTo is OpenLog for a file that is open. It closes the file. reader gets a copy of the text.
func pipeTo(file *logfile.File, secrets secret.Set, reader io.Writer) (stderr *os.File, finish func(), err error) {
	stderr, drain, err := secrets.Pipe(io.MultiWriter(reader, file))
	if err != nil {
		file.Close()
		return nil, nil, err
	}
	return stderr, func() { drain(); file.Close() }, nil
}

var (
	// crashLine matches the line with which Go begins a stack dump.
	crashLine = regexp.MustCompile(`^(panic|fatal error): `)
	// mavenFailure matches the line in which Maven names a failure. Maven's later lines are general advice, marked as errors.
	mavenFailure = regexp.MustCompile(`^\[ERROR\] Failed to execute goal .*?on project \S+: (.+)`)
	// traceLine matches what runtimes print around an error: indented frames, trailers, and the lines of an access log.
	traceLine = regexp.MustCompile(`^(\s|\W*$|Node\.js v|Emitted '|\(Use .node|npm |note: run with|exit status \d|(?i:stack ?(back)?trace):|#\d+ |.* HTTP/1\.[01]" \d{3}\b)`)
	errorLine = regexp.MustCompile(`(?i)error|exception|panic|fatal|crash|fail`)
)

// LastWords returns the line of a client's log that names the error with which the client
// ended, or "". If something else follows that line, the last line is added.
func LastWords(log string) string { return LastWordsIn(logfile.End(log, lastWordsWithin)) }

// LastWordsIn is LastWords for the text of a log.
func LastWordsIn(text string) string {
	const near, longest = 8, 300 // lines, bytes
	var lines []string
	for line := range strings.Lines(text) {
		line = strings.ToValidUTF8(strings.TrimRight(line[:min(len(line), longest)], "\r\n"), "?")
		if crashLine.MatchString(line) {
			return line
		}
		if found := mavenFailure.FindStringSubmatch(line); found != nil {
			return found[1]
		}
		if !traceLine.MatchString(line) {
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		return ""
	}
	slices.Reverse(lines)
	if i := slices.IndexFunc(lines[:min(len(lines), near)], errorLine.MatchString); i > 0 {
		return lines[i] + " ... " + lines[0]
	}
	return lines[0]
}
