package docker

import (
	"archive/tar"
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// renamed returns an archive whose names have lost a prefix.
func renamed(t *testing.T, archive io.Reader, prefix string) io.Reader {
	t.Helper()
	var out bytes.Buffer
	r, w := tar.NewReader(archive), tar.NewWriter(&out)
	for {
		h, err := r.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		h.Name = strings.TrimPrefix(h.Name, prefix)
		if err := w.WriteHeader(h); err != nil {
			t.Fatal(err)
		}
		if _, err := io.Copy(w, r); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return &out
}

// evil returns an archive with a name that leads out of the folder.
func evil(t *testing.T) []byte {
	t.Helper()
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	if err := w.WriteHeader(&tar.Header{Name: "data/../../evil", Typeflag: tar.TypeReg, Mode: 0o600, Size: 1}); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte("x")); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestPackedFolderIsUnpacked(t *testing.T) {
	from, to := filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "data")
	for _, dir := range []string{filepath.Join(from, "sub"), to} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(from, "sub", "file"), []byte("text"), 0o600); err != nil {
		t.Fatal(err)
	}
	var archive bytes.Buffer
	if err := pack(&archive, from, userID{999, 998}); err != nil {
		t.Fatal(err)
	}
	// An engine names packed files relative to the folder, not to the root.
	short := bytes.NewReader(archive.Bytes())
	if err := unpack(renamed(t, short, strings.TrimPrefix(filepath.Dir(from), "/")+"/"), to); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(filepath.Join(to, "sub", "file")); err != nil || string(got) != "text" {
		t.Errorf("unpacked %q, %v", got, err)
	}
	if err := unpack(renamed(t, bytes.NewReader(evil(t)), ""), to); err == nil {
		t.Error("an archive wrote outside of its folder")
	}
}
