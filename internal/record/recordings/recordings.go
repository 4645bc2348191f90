// Package recordings stores what tests have recorded on real servers, for the tests that need no server.
package recordings

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
)

// Write replaces a file with the text, in gzip. It makes the paths of this repository relative, because the
// error messages of programs name their files.
func Write(path string, text []byte) error {
	_, source, _, _ := runtime.Caller(0)
	root := filepath.Join(source, "../../../..") + "/"
	text = bytes.ReplaceAll(text, []byte(root), nil)

	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // the level is valid
	_, err := w.Write(text)
	if err = errors.Join(err, w.Close(), os.MkdirAll(filepath.Dir(path), 0o755)); err != nil {
		return err
	}
	return os.WriteFile(path, packed.Bytes(), 0o644)
}

// Read returns the text in a file from Write.
func Read(path string) ([]byte, error) {
	packed, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("%w: docs/contributing.md says how to record it", err)
	}
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return io.ReadAll(r)
}
