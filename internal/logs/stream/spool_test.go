package stream

import (
	"bytes"
	"io"
	"testing"
)

func TestASpoolReturnsWhatItGot(t *testing.T) {
	text := bytes.Repeat([]byte("0123456789"), spoolMemory/10+1000)
	for dir, inFile := range map[string]bool{t.TempDir(): true, "/no/such/folder": false} {
		t.Setenv("TMPDIR", dir)
		r := &replay{pipe: io.NopCloser(bytes.NewReader(text))}
		for range 2 {
			if got, err := io.ReadAll(Start(r)); err != nil || !bytes.Equal(got, text) || (r.seen.file != nil) != inFile {
				t.Errorf("with TMPDIR=%s: read %d of %d bytes, from the file %v: %v", dir, len(got), len(text), r.seen.file, err)
			}
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}
}
