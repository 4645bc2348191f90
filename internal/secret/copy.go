package secret

import (
	"bufio"
	"bytes"
	"io"
)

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
