package libraries

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/reports"
)

const (
	lostDelete = "liveness: never freed (acquire: delete)"
	lostCreate = "liveness: never freed (acquire: create)"
	lateGrant  = "mutex: late answer (acquire)"
)

var flawed = library.Lock{Name: "flawed", Expected: []library.Finding{
	{Property: "liveness", Cause: "never freed", Calls: []string{"acquire: delete", "acquire"}},
	{Property: "mutex", Cause: "late answer", Calls: []string{"acquire"}, MayOccur: true},
}}

func TestDifferences(t *testing.T) {
	for name, c := range map[string]struct {
		Verdict
		want []string // the first words of each difference
	}{
		"without luck":  {Verdict{Status: 1, Findings: []string{lostDelete}}, nil},
		"with luck":     {Verdict{Status: 1, Findings: []string{lostDelete, lateGrant}}, nil},
		"a pass":        {Verdict{Findings: []string{}}, []string{"missing: " + lostDelete}},
		"another call":  {Verdict{Status: 1, Findings: []string{lostCreate}}, []string{"missing: ", "new: " + lostCreate}},
		"not confirmed": {Verdict{Status: 1, Findings: []string{lostDelete}, Doubts: []string{"no replay"}}, []string{"not confirmed: no replay"}},
		"an error":      {Verdict{Status: 4}, []string{"the exit status is 4"}},
	} {
		if got := c.Differences(flawed); !slices.EqualFunc(got, c.want, strings.HasPrefix) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAVariantIsComparedWithItsOwnFindingsToo(t *testing.T) {
	l := flawed
	l.Variants = []library.Variant{
		{Name: "a", Expected: []library.Finding{{Property: "liveness", Cause: "never freed", Calls: []string{"acquire: create"}}}}, {Name: "b"},
	}
	for name, c := range map[string]struct {
		variants map[string][]string
		want     []string
	}{
		"as expected":     {map[string][]string{"a": {lostCreate}, "b": {lateGrant}}, nil},
		"another variant": {map[string][]string{"b": {lostCreate}}, []string{"variant a: missing: " + lostCreate, "variant b: new: " + lostCreate}},
	} {
		v := Verdict{Status: 1, Findings: []string{lostDelete}, Variants: c.variants}
		if got := v.Differences(l); !slices.EqualFunc(got, c.want, strings.HasPrefix) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyAnExpectedCrashIsNoDifference(t *testing.T) {
	crashing := library.Lock{Crash: "It has no listener."}
	crashed := Verdict{Status: 4, Doubts: []string{"client A ended by itself (exit status 1)"}}
	if got := crashed.Differences(crashing); got != nil {
		t.Errorf("the expected crash differs: %q", got)
	}
	noServer := Verdict{Status: 4, Doubts: []string{"postgres did not start"}}
	if crashed.Differences(library.Lock{}) == nil || noServer.Differences(crashing) == nil || (Verdict{}).Differences(crashing) == nil {
		t.Error("another outcome passes for the expected one")
	}
}

func TestANewFindingFitsIntoTheManifest(t *testing.T) {
	var l library.Lock
	must(t, yaml.Unmarshal([]byte("expected:\n"+manifestEntry(lostCreate)), &l))
	if _, known := l.Known(lostCreate); !known {
		t.Errorf("the entry gives %+v", l.Expected)
	}
}

func TestSlicesHaveEachLockOnce(t *testing.T) {
	var names []string
	for _, text := range []string{"1/3", "2/3", "3/3"} {
		part, err := Slice(library.All(), text)
		must(t, err)
		for _, l := range part {
			names = append(names, l.Name)
		}
	}
	slices.Sort(names)
	if !slices.Equal(names, slices.Sorted(slices.Values(library.Names()))) {
		t.Errorf("the slices have %v", names)
	}
	for _, text := range []string{"", "3", "0/8", "9/8", "1/0", "-1/2", "a/b", "1/2/3"} {
		if _, err := Slice(library.All(), text); err == nil {
			t.Errorf("%q passes for a slice", text)
		}
	}
}

// standIn returns a suite whose program reports one finding, one more of a variant, and one doubt.
func standIn(t *testing.T) Suite {
	var cases bytes.Buffer
	must(t, reports.Overview{Headline: "Failed"}.JUnit(&cases, "ci", []reports.Case{{Title: "a", Outcome: reports.Errored, Message: "no replay"}}))
	const entry = `{"scenario": "stories", "backend": "b", "resource": "r", "property": "liveness", "cause": "never freed", "call": "acquire: delete"}`
	const ofVariant = `{"scenario": "stories", "backend": "b", "resource": "r", "variant": "a", "property": "mutex", "cause": "late answer", "call": "acquire"}`
	script := `#!/bin/sh
while [ $# -gt 0 ]; do
	case $1 in
	--junit) echo '` + cases.String() + `' >"$2" ;;
	--write-baseline) echo '{"schema": "lockcheck-baseline/v1", "violations": [` + entry + `, ` + ofVariant + `]}' >"$2" ;;
	esac
	shift
done
exit 1
`
	s := Suite{Program: filepath.Join(t.TempDir(), "lockcheck"), Out: t.TempDir(), Seed: 2}
	must(t, os.WriteFile(s.Program, []byte(script), 0o700))
	return s
}

func TestAVerdictIsKeptAndOnlyReusedOnRequest(t *testing.T) {
	s := standIn(t)
	played, err := s.Play(t.Context(), flawed)
	must(t, err)
	want := Verdict{Status: 1, Seconds: played.Seconds, Headline: "Failed.", Findings: []string{lostDelete}, Doubts: []string{"no replay"}}
	want.Variants = map[string][]string{"a": {lateGrant}}
	if !reflect.DeepEqual(played, want) {
		t.Errorf("got %+v, want %+v", played, want)
	}
	s.Program = "true" // it exits with 0, and reports nothing
	s.Reuse = true
	if kept, err := s.Play(t.Context(), flawed); err != nil || !reflect.DeepEqual(kept, want) {
		t.Errorf("the kept verdict is %+v, %v", kept, err)
	}
	s.Reuse = false
	silent, err := s.Play(t.Context(), flawed)
	must(t, err)
	if silent.Findings != nil || silent.Differences(library.Lock{}) == nil {
		t.Errorf("a program without reports gives %+v", silent)
	}
}
