package dependencies

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/tools/txtar"

	"github.com/lockcheck/lockcheck/internal/library"
)

var locks = []library.Lock{
	{Name: "redisson", Ecosystem: library.Maven, Package: "org.redisson:redisson", UsedAs: []string{"org.redisson:starter"}},
	{Name: "shedlock", Ecosystem: library.Maven, Package: "shed:jdbc"},
	{Name: "redis-py", Ecosystem: library.PyPI, Package: "redis", Driver: true},
	{Name: "redis-lock", Ecosystem: library.PyPI, Package: "redis-lock"},
	{Name: "redlock", Ecosystem: library.NPM, Package: "redlock"},
	{Name: "redsync", Ecosystem: library.Go, Package: "example.com/redsync/v4"},
}

// savers encode a text as editors and shells do.
var savers = map[string]func(string) (string, error){
	"plain":      func(text string) (string, error) { return text, nil },
	"CRLF":       func(text string) (string, error) { return strings.ReplaceAll(text, "\n", "\r\n"), nil },
	"unended":    func(text string) (string, error) { return strings.TrimSpace(text), nil },
	"BOM":        unicode.UTF8BOM.NewEncoder().String,
	"UTF-16":     unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String,
	"ISO-8859-1": charmap.ISO8859_1.NewEncoder().String,
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// summary returns a line for each use in a folder, and for the place of each problem.
func summary(dir string) string {
	var text strings.Builder
	uses, problems := Find(dir, locks)
	for _, u := range uses {
		fmt.Fprintf(&text, "%s@%s %s", u.Lock.Name, u.Version, u.File)
		if !u.Direct {
			text.WriteString(" indirect")
		}
		for _, other := range u.Others {
			fmt.Fprintf(&text, " and %s", cmp.Or(other.Version, other.Written))
		}
		if u.Disputed {
			text.WriteString(" disputed")
		}
		text.WriteString("\n")
	}
	for _, err := range problems {
		place, _, _ := strings.Cut(err.Error(), ": ")
		fmt.Fprintln(&text, place)
	}
	return text.String()
}

// In the archive, each file named want has the summary of its folder.
func TestProjectsAsPeopleSaveThem(t *testing.T) {
	archive, err := txtar.ParseFile("testdata/projects.txtar")
	must(t, err)
	for form, save := range savers {
		root := t.TempDir()
		must(t, os.Mkdir(filepath.Join(root, ".git"), 0o700))
		for _, f := range archive.Files {
			text, err := save(string(f.Data))
			must(t, err)
			path := filepath.Join(root, f.Name)
			must(t, os.MkdirAll(filepath.Dir(path), 0o700))
			must(t, os.WriteFile(path, []byte(text), 0o600))
		}
		for _, f := range archive.Files {
			folder, isWant := strings.CutSuffix(f.Name, "/want")
			if !isWant {
				continue
			}
			if got := summary(filepath.Join(root, folder)); got != string(f.Data) {
				t.Errorf("%s, %s:\n%swant:\n%s", folder, form, got, f.Data)
			}
		}
	}
}

func TestALibraryGetsTheDriversOfItsProject(t *testing.T) {
	lock := library.Lock{Ecosystem: library.PyPI, Package: "redis-lock", Version: "4.0.0", With: []string{"redis@8.0.0", "six@1.17.0"}}
	for requirements, want := range map[string]string{
		"redis-lock==4.0.0\nredis==4.6.0": "redis@4.6.0 six@1.17.0",
		"redis-lock\nsix==1.16.0\nredis":  "redis@8.0.0 six@1.16.0",
		"redis-lock==3.0.0\nredis==2.0.0": "redis@8.0.0 six@1.17.0",
		"redis==4.6.0":                    "redis@8.0.0 six@1.17.0",
	} {
		dir := t.TempDir()
		must(t, os.WriteFile(filepath.Join(dir, "requirements.txt"), []byte(requirements), 0o600))
		packages, _ := Read(dir)
		own, _ := packages.WithDrivers(lock)
		if got := strings.Join(own.With, " "); got != want {
			t.Errorf("%q gives %s, want %s", requirements, got, want)
		}
	}
}
