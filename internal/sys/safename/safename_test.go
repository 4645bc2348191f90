package safename

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/unicode/norm"
)

func TestNamesThatSuitAFileStay(t *testing.T) {
	all := []string{"A", "eu web", "eu:web", "zürich", "..", `a\b`, strings.Repeat("a", 244)}
	for _, name := range all {
		if got := File("client-", name, ".log", all); got != "client-"+name+".log" {
			t.Errorf("%q has the file %q", name, got)
		}
	}
}

func TestEachNameHasAFileOfItsOwn(t *testing.T) {
	long := strings.Repeat("ü", 200)
	all := []string{
		"eu/web", "eu_web", "eu//web", "EU/web", Hashed("eu/web"), "x/../../../up", "/", "a\x00",
		"web", "Web", "WEB", "\u00e9", "e\u0301", long + "1", long + "2", strings.Repeat("a", 245),
	}
	var files []string
	for _, name := range all {
		file := File("client-", name, ".log", all)
		folded := strings.ToLower(norm.NFC.String(file))
		if filepath.Base(file) != file || len(file) > LongestFile || strings.Contains(file, "\x00") || slices.Contains(files, folded) {
			t.Errorf("%q has the file %q", name, file)
		}
		files = append(files, folded)
	}
}

// Servers keep such names, so they must not change between versions.
func TestHashed(t *testing.T) {
	for name, want := range map[string]string{"eu/web": "eu_web-d59a11587598", "../東京": "72f740098e10"} {
		if got := Hashed(name); got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
}
