package secret

import (
	"bufio"
	"bytes"
	"io"
	"os"
	"time"
)

// drainTimeout is how long a pipe is read after its program has ended. A child of the program may keep it open.
const drainTimeout = time.Second

// Pipe returns an output for a program, which [Set.Copy] copies to a log. The caller must close
// output, and call finish once the program has ended. The log is complete when finish returns.
func (s Set) Pipe(log io.Writer) (output *os.File, finish func(), err error) {
	written, output, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	copied := make(chan struct{})
	go func() {
		defer close(copied)
		defer written.Close()
		if s.Copy(log, written) != nil {
			_, _ = io.Copy(io.Discard, written) // a full disk must not block the program
		}
	}()
	return output, func() {
		written.SetReadDeadline(time.Now().Add(drainTimeout))
		<-copied
	}, nil
}

// Copy copies a log until its end, and hides the secrets in it. It writes whole lines, because
// a secret may arrive in pieces.
func (s Set) Copy(to io.Writer, from io.Reader) error {
	const longestLine = 1 << 20
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, longestLine)
	lines.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		n := bytes.LastIndexByte(data, '\n') + 1
		full := len(data) == longestLine
		if n == 0 && full {
			n = bytes.LastIndexByte(data, ' ') + 1
		}
		if n == 0 && (full || atEOF) {
			n = len(data)
		}
		if n == 0 {
			return 0, nil, nil
		}
		return n, data[:n], nil
	})
	for lines.Scan() {
		if _, err := io.WriteString(to, s.Hide(lines.Text())); err != nil {
			return err
		}
	}
	return lines.Err()
}
