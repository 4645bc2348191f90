package library

import (
	"bytes"
	"encoding/json"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
	"golang.org/x/mod/modfile"

	"github.com/lockcheck/lockcheck/backends"
	_ "github.com/lockcheck/lockcheck/backends/all"
	"github.com/lockcheck/lockcheck/clients"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("the error is %v, want one with %q", err, want)
	}
}

func TestManifestsHaveOnlyKnownFields(t *testing.T) {
	type manifest struct {
		Lock         `yaml:",inline"`
		Locks, Older []manifest
		Below        string
	}
	for _, file := range clients.Manifests() {
		text, err := clients.Source(file)
		must(t, err)
		decoder := yaml.NewDecoder(bytes.NewReader(text))
		decoder.KnownFields(true)
		if err := decoder.Decode(new(manifest)); err != nil {
			t.Errorf("%s: %v", file, err)
		}
	}
}

func TestEachLockIsComplete(t *testing.T) {
	for i, e := range catalogue() {
		t.Run(e.Name, func(t *testing.T) {
			if slices.Index(Names(), e.Name) != i {
				t.Error("another lock has this name")
			}
			checkLock(t, e.Lock)
			newer := e.Version
			for _, part := range e.Older {
				e = e.with(part)
				if e.Below == "" || Compare(e.Below, newer) > 0 {
					t.Errorf("the part below %q follows version %s", e.Below, newer)
				}
				newer = e.Below
				checkLock(t, e.Lock)
			}
		})
	}
}

func checkLock(t *testing.T, l Lock) {
	t.Helper()
	_, err := Find(l.String())
	must(t, err)
	for what, has := range map[string]bool{
		"a summary":                   l.Summary != "",
		"a manual":                    l.Manual != "",
		"an adapter":                  len(l.Adapter) > 0,
		"a known ecosystem":           ecosystems[l.Ecosystem].install != nil,
		"either backends or a server": (len(l.Backends) > 0) != (l.Server != ""),
	} {
		if !has {
			t.Fatalf("it needs %s", what)
		}
	}
	for _, p := range l.Packages() {
		if !exactVersion.MatchString(p.Version) {
			t.Errorf("%v is not pinned", p)
		}
	}
	for i, v := range l.Variants {
		must(t, v.Check(l.Variants[:i]))
		if v.Summary == "" {
			t.Errorf("the variant %s needs a summary", v.Name)
		}
	}
	files, err := l.Files()
	must(t, err)
	if bytes.Contains(files[0].Text, []byte(goKit)) {
		t.Error("the adapter imports the kit from this repository")
	}
	checkServers(t, l)
}

func checkServers(t *testing.T, l Lock) {
	t.Helper()
	if l.Server != "" {
		_, err := os.Stat("../servers/custom/ready/" + l.Server + ".yaml")
		must(t, err)
		return
	}
	_, err := backends.Find(l.Backends[0])
	must(t, err)
	for _, pattern := range l.Backends {
		exists := slices.ContainsFunc(backends.Names(), func(name string) bool {
			matches, _ := path.Match(pattern, name)
			return matches
		})
		if !exists {
			t.Errorf("no backend matches %s", pattern)
		}
	}
}

func TestPinsAreTheVersionsThatTheClientsAreTestedWith(t *testing.T) {
	tested := map[string]bool{}
	for _, file := range []string{"../../clients/go/go.mod", "../../clients/kubernetes/go.mod"} {
		text, err := os.ReadFile(file)
		must(t, err)
		module, err := modfile.Parse(file, text, nil)
		must(t, err)
		for _, r := range module.Require {
			tested[r.Mod.Path+"@"+strings.TrimPrefix(r.Mod.Version, "v")] = true
		}
	}
	text, err := os.ReadFile("../../clients/node/package.json")
	must(t, err)
	var node struct{ Dependencies map[string]string }
	must(t, json.Unmarshal(text, &node))
	for name, version := range node.Dependencies {
		pin, isAlias := strings.CutPrefix(version, "npm:")
		if !isAlias {
			pin = name + "@" + version
		}
		tested[pin] = true
	}
	for _, l := range All() {
		if l.Ecosystem != Go && l.Ecosystem != NPM {
			continue
		}
		for _, p := range l.Packages() {
			if !tested[p.Name+"@"+p.Version] {
				t.Errorf("%s pins %v, but the folder clients does not", l.Name, p)
			}
		}
	}
}

func TestFindSaysWhatIsWrong(t *testing.T) {
	for text, want := range map[string]string{
		"kazo":          "kazoo",
		"kazoo@":        "not an exact version",
		"kazoo@latest":  "not an exact version",
		"kazoo@>=2.8":   "not an exact version",
		"kazoo@2.8/..":  "not an exact version",
		"kazoo@1.0":     "or later",
		"etcdctl@3.5.0": "leave out the version",

		"redis-semaphore@5.1.0": "needs version 5.2.0 or later",
	} {
		_, err := Find(text)
		wantError(t, err, want)
	}
}

func TestAVersionChoosesTheAdapterAndItsImports(t *testing.T) {
	for text, want := range map[string]string{
		"Redlock":          "} from 'redlock'",
		"redlock@4.2.0":    "import Redlock from 'redlock'",
		"go-redis@v8.11.5": `"github.com/go-redis/redis/v8"`,
		"go-redis@9.0.0":   `"github.com/redis/go-redis/v9"`,
	} {
		l, err := Find(text)
		must(t, err)
		files, err := l.Files()
		must(t, err)
		if !bytes.Contains(files[0].Text, []byte(want)) {
			t.Errorf("the adapter of %s lacks %s", text, want)
		}
	}
}
