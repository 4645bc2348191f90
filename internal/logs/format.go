package logs

import (
	"bytes"
	"regexp"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/logs/rows"
	"github.com/lockcheck/lockcheck/internal/logs/stream"
)

var (
	// jsonStart matches a line that opens a JSON object or an array of them. In EDN, no colon and value
	// follow the first text.
	jsonStart = regexp.MustCompile(`(?m)^[\s\[]*\{\s*(?:"(?:[^"\\]|\\.)*"\s*:\s*(?:["{\[\d-]|true|false|null)|\}|"[^"]*\z)|\A[\s\[\]]*\z`)
	ednStart  = regexp.MustCompile(`\A[\s,\[(]*(?:#[\w./-]+\s*)?\{\s*:`)
)

// formatOf returns the format of a text that starts with begin. It returns "" for Jepsen's formats,
// which package history tells apart, and for unknown ones.
func (o *Options) formatOf(begin []byte) history.Format {
	begin = bytes.TrimPrefix(begin, []byte(stream.ByteOrderMark))
	if o.Format != "" || ednStart.Match(begin) {
		return o.Format
	}
	// The maps in Jepsen's files would pass for a header: {:time 1, :process 2}.
	if s, err := history.NewScanner(bytes.NewReader(begin), history.ReadOptions{}); err == nil && s.Format() != history.FormatJSONL && s.Scan() {
		return ""
	}
	object := jsonStart.FindIndex(begin)
	if object != nil {
		begin = begin[:object[0]] // a cell of a table may have JSON, too
	}
	if rows.HasHeader(begin, &o.Fields) {
		return FormatCSV
	}
	if object != nil {
		return history.FormatJSONL
	}
	if rows.HasEntry(begin) {
		return FormatText
	}
	return ""
}

func firstLine(text []byte) []byte {
	line, _, _ := bytes.Cut(bytes.TrimSpace(text), []byte("\n"))
	return bytes.TrimSpace(line)
}
