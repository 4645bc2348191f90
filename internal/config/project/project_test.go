package project

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	_ "github.com/lockcheck/lockcheck/backends/redis"
	_ "github.com/lockcheck/lockcheck/backends/redlock"
	"github.com/lockcheck/lockcheck/internal/config/toolchain"
)

func put(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
}

func TestMistakesNameTheirLine(t *testing.T) {
	t.Chdir(t.TempDir())
	const begin = "backend: redis\nclient: x\n"
	for text, want := range map[string]string{
		"backend: redis\nclinet: x":        `:2: unknown field "clinet": did you mean "client"?`,
		"backend: redis\nscenarios: [ci]":  ":2: scenarios: it needs the field client",
		"client: x":                        `:1: client: which servers does it use? Add "backend: redis"`,
		"client: x\nbackend: redsi":        `:2: backend: unknown backend "redsi": did you mean "redis"?`,
		"client: x\nbackend: server":       ":2: backend: replace it with the field server",
		"client: x\nserver: y {prot}":      ":2: server: ",
		"backend: redis\nclient: a | b":    ":2: client: no shell runs the client",
		"backend: redis\nclient: ''":       ":2: client: the list is empty",
		"backend: redis\nclient: ['']":     ":2: client: its first word is empty",
		"backend: redis\nclient:":          ":2: client: it is empty",
		begin + "senarios: ci":             `:3: unknown field "senarios": did you mean "scenarios"?`,
		begin + "scenarios: [gc-pauze]":    `:3: scenarios: scenario or suite "gc-pauze" not found: did you mean "gc-pause"?`,
		begin + "scenarios: gone.yaml":     ":3: scenarios: ",
		begin + "production-ttl: 30":       ":3: production-ttl: expected a time with its unit",
		begin + "production-ttl: 0s":       ":3: production-ttl: must be at least 1ms",
		begin + "production_ttl: 30s":      `:3: unknown field "production_ttl": did you mean "production-ttl"`,
		begin + "ttl: 5":                   ":3: ttl: expected a time with its unit",
		begin + "ttl: -1s":                 ":3: ttl: must be longer than 0s",
		begin + "nodes: 3":                 ":3: nodes: redis cannot have 3 servers: leave the field out",
		begin + "once: true":               ":3: once: only a whole program has this field",
		begin + "server: y {port}":         ":1: backend: it cannot be combined with server",
		"backend: redis\nclient: a\u00a0b": ":2: client: the command has a no-break space",
		"x-s: &s\n  command: y {port}\n  nodes: many\nclient: x\nserver: {<<: *s}": ":3: nodes: expected a whole number",
		begin + "program: y": ":2: client: a file describes either a lock or a whole program",
	} {
		put(t, "lockcheck.yaml", text)
		if _, err := Here(); err == nil || !strings.HasPrefix(err.Error(), "lockcheck.yaml"+want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestAFileSaysWhatItDescribes(t *testing.T) {
	t.Chdir(t.TempDir())
	if f, err := Here(); f != (File{}) || err != nil {
		t.Errorf("without a file: %+v, %v", f, err)
	}
	for text, want := range map[string]File{
		"program: x\nanything: 1":  {Path: "lockcheck.yaml", Program: true},
		"server: x {port}":         {Path: "lockcheck.yaml"},
		"backend: redis\nonce: on": {Path: "lockcheck.yaml"}, // for lockcheck program FILE -- COMMAND
	} {
		put(t, "lockcheck.yaml", text)
		if f, err := Here(); f != want || err != nil {
			t.Errorf("%q: %+v, %v", text, f, err)
		}
	}
	put(t, "lockcheck.yaml", "backend: redis\nnodes: 1\nclient: sh 'a b'\nttl: 2s")
	f, err := Here()
	if l := f.Lock; err != nil || l.Backend != "redis" || l.Nodes != 0 || l.TTL != 2*time.Second ||
		!slices.Equal(l.Scenarios, []string{"ci"}) || !slices.Equal(l.Written(), []string{"sh", "a b"}) {
		t.Errorf("%+v, %v", l, err)
	}
}

func TestPathsAreRelativeToTheFile(t *testing.T) {
	t.Chdir(t.TempDir())
	put(t, "my lock/lockcheck.yaml", "backend: redis\nbuild: cp source built\nclient: ./built --data source other\nscenarios: [own.yaml, ci]")
	put(t, "my lock/source", "#!/bin/sh\n")
	put(t, "my lock/own.yaml", "name: own\nclients: [A]\nsteps:\n  - {client: A, do: acquire}\n")
	f, err := Read("my lock")
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Lock.Build(t.Context(), io.Discard, t.Output()); err != nil {
		t.Fatal(err)
	}
	client, err := f.Lock.Client(t.Context())
	if err != nil || !slices.Equal(client, []string{"my lock/built", "--data", "my lock/source", "other"}) {
		t.Errorf("client %q, %v", client, err)
	}
	if !slices.Equal(f.Lock.Scenarios, []string{"my lock/own.yaml", "ci"}) {
		t.Errorf("scenarios %q", f.Lock.Scenarios)
	}
}

func TestAShimIsPassedOver(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	interpreter := filepath.Join(dir, "versions", "python3")
	put(t, interpreter, "#!/bin/sh\necho path="+interpreter)
	put(t, filepath.Join(dir, "python3"), "#!/bin/sh\nexec "+interpreter)
	if got := toolchain.BehindShim(t.Context(), "python3", dir); got != interpreter {
		t.Errorf("behind the shim is %s, want %s", got, interpreter)
	}
	t.Setenv("PATH", filepath.Dir(interpreter))
	if got := toolchain.BehindShim(t.Context(), "python3", dir); got != "python3" {
		t.Errorf("the interpreter itself became %s", got)
	}
}
