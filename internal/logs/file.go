package logs

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/logs/stream"
)

// file is one log.
type file struct {
	path, name string
	client     string   // the client's name for events without a "process"
	size       int64    // 0 if unknown
	offset     uint32   // the place of a line is offset plus its number
	dates      span     // its times that have no zone
	cut        int      // the line within which it ends, 0 if it is whole
	silent     bool     // it has lines, but no events
	inUTC      bool     // its times without a zone are in UTC
	previous   lineTime // of its last line that had one
}

// place is a line of one of the files. Places ascend from file to file.
type place uint32

// rotated matches the end of the name of a rotated log, as in web.log.1.gz or web.log-20260921.
var rotated = regexp.MustCompile(`(\.(?:log|jsonl?|ndjson|[ct]sv))(?:[.-]\d[\d-]*)?(?:\.gz)?$`)

// find returns the files at paths. A file that is named twice counts once.
func find(paths []string) ([]*file, error) {
	var files []*file
	bySize := map[int64][]os.FileInfo{}
	for _, path := range paths {
		if path == "-" {
			files = append(files, &file{path: path, name: "stdin", client: "stdin"})
			continue
		}
		info, err := os.Stat(path)
		if err != nil {
			return nil, fmt.Errorf("open history: %w", err)
		}
		if slices.ContainsFunc(bySize[info.Size()], func(seen os.FileInfo) bool { return os.SameFile(seen, info) }) {
			continue
		}
		bySize[info.Size()] = append(bySize[info.Size()], info)
		f := &file{path: path, name: path, client: rotated.ReplaceAllString(path, "$1")}
		if info.Mode().IsRegular() {
			f.size = info.Size()
		}
		if f.size > stream.MaxSize {
			return nil, f.errorf(1, "%v", stream.ErrTooLarge)
		}
		files = append(files, f)
	}
	return files, nil
}

func (f *file) errorf(line int, format string, args ...any) error {
	return &history.SyntaxError{File: f.name, Line: line, Msg: fmt.Sprintf(format, args...)}
}

func (f *file) open() (stream.Source, error) {
	if f.path == "-" {
		return stream.Replay(io.NopCloser(os.Stdin)), nil
	}
	opened, err := os.Open(f.path)
	switch {
	case err != nil:
		return nil, fmt.Errorf("open history: %w", err)
	case f.size == 0: // it may be a pipe
		return stream.Replay(opened), nil
	}
	return opened, nil
}
