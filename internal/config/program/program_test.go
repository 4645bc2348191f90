package program

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	_ "github.com/lockcheck/lockcheck/backends/all"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

func read(t *testing.T, text string) (*Config, error) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, settings.FileName), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c := &Config{Timeout: DefaultTimeout}
	err := c.Read(dir, func(string) bool { return false })
	if c.Dir = ""; err != nil {
		return c, err
	}
	return c, c.Check()
}

func TestSpellingsOfAFileGiveTheSameTest(t *testing.T) {
	const plain = "backend: redis\nttl: 5s\nonce: true\nprogram: [job, \"{url}\", \"5\"]\nenv: [A=1, \"B={port}\"]\nfaults: [cut, kill]\n"
	want, _ := json.Marshal(Config{
		Backend: "redis", TTL: 5 * time.Second, Once: true, Kind: servicelog.Job, Command: []string{"job", "{url}", "5"}, Env: []string{"A=1", "B={port}"},
		Faults: []string{"cut", "kill"}, Timeout: DefaultTimeout,
	})
	for _, text := range []string{
		plain,
		"\ufeff---\r\n" + strings.ReplaceAll(plain, "\n", "\r\n") + "---\r\n",
		"backend: redis\nttl: 5 s\nonce: yes\nprogram:\n  - job\n  - {url}\n  - 5\nenv:\n  B: {port}\n  A: 1\nfaults: cut, kill\n",
		"x-base: &base {backend: redis, ttl: 1s, once: true}\nx-env: &env {A: 1, B: '{port}'}\n<<: *base\nttl: 5000ms\nprogram: [job, '{url}', 5]\nenv: *env\nfaults: cut kill\n",
		"x-a: &a {A: 1, B: 2}\nx-url: &url {url}\n<<: [{backend: redis, ttl: 5s}, {ttl: 1s, once: true}]\nprogram: [job, *url, 5]\nenv: {<<: *a, B: {port}}\nfaults: cut kill\n",
		`{"backend": "redis", "ttl": "5s", "once": true, "program": ["job", "{url}", 5], "env": {"A": 1, "B": "{port}"}, "faults": ["cut", "kill"]}`,
	} {
		c, err := read(t, text)
		if got, _ := json.Marshal(c); err != nil || string(got) != string(want) {
			t.Errorf("%q:\n got %s (%v)\nwant %s", text, got, err, want)
		}
	}
}

func TestMistakesNameTheirLine(t *testing.T) {
	const start = "backend: redis\nonce: true\nprogram: job\n"
	for text, want := range map[string]string{
		"":                                       "is empty",
		"- job":                                  ":1: expected fields",
		start + "once: false":                    `:4: mapping key "once" already defined`,
		start + "setup: [a, b]":                  ":4: setup: expected one text",
		start + "invariant:":                     ":4: invariant: it is empty",
		start + "work: '(a'":                     ":4: work: error parsing regexp",
		start + "work: 'a*'":                     ":4: work: \"a*\" matches every line",
		start + "faults: [frezee]":               `:4: faults: unknown fault "frezee": did you mean "freeze"?`,
		start + "env: [DB]":                      ":4: env: write each variable as NAME=VALUE",
		start + "data: redlock":                  ":4: data: redlock is not a single server",
		start + "nodes: 2":                       ":1: backend: redis cannot have 2 servers",
		start + "setup: psql {data.url}":         ":4: setup: {data.url} needs a second server",
		start + "invariant: test {port1}":        ":4: invariant: {port1} belongs to one replica",
		start + "setup: awk '{print}'":           `write \{print}`,
		start + "probe: a\nwork: b":              "choose one of",
		start + "parallel: 10001":                ":4: parallel: 10001 is above the limit of 10000",
		start + "parallel: 1.5":                  ":4: parallel: expected a whole number",
		start + "parallel: '2'":                  ":4: parallel: expected a whole number: remove the quotes",
		start + "setup: test\u00a0-f x":          ":4: setup: the command has a no-break space",
		start + "setup: psql -c “select 1”":      ":4: setup: the command has curly quotes",
		start + "env: {A: “1”}":                  ":4: env: the text in line 4 is in curly quotes",
		start + "\u00a0ttl: 1s":                  "(this line has a no-break space",
		"x-a: &a\n  ttl: soon\n<<: *a\n" + start: ":2: ttl: expected a time",
		start + "---\nbackend: etcd":             ":4: a second YAML document",
	} {
		if _, err := read(t, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestACommandMayMeanItsCurlyQuotesAndSpaces(t *testing.T) {
	for _, command := range []string{"echo it’s “done”", "grep -e '“a\u00a0-”' log", "echo 12\u00a0€"} {
		if c, err := read(t, "backend: redis\nonce: true\nprogram: job\ninvariant: "+command); err != nil || c.Invariant != command {
			t.Errorf("%q: got %q, %v", command, c.Invariant, err)
		}
	}
}

func TestExpandLeavesOtherBracesAlone(t *testing.T) {
	const others = `${HOME} %{http_code} {{end}} {"a": 1} {} { print } {a,b}`
	got, ok := Values{"url": "{dir}", "dir": "d"}.Expand(`{url}{dir}/\{print} ` + others)
	if want := `{dir}d/{print} ` + others; got != want || !ok {
		t.Errorf("got %s (%v), want %s", got, ok, want)
	}
}

func TestExamplesAreValid(t *testing.T) {
	files, _ := filepath.Glob("../../../examples/[pw]*/*/" + settings.FileName)
	if len(files) == 0 {
		t.Fatal("there are no examples")
	}
	for _, file := range files {
		text, _ := os.ReadFile(file)
		if _, err := read(t, string(text)); err != nil {
			t.Errorf("%s: %v", file, err)
		}
	}
}
