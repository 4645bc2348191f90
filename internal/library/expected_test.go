package library

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
)

func TestEachLockHasItsExpectedVerdict(t *testing.T) {
	for _, l := range All() {
		if l.Expected == nil {
			t.Errorf("%v has no field expected: run make catalogue LIBRARIES=%s", l, l.Name)
		}
		checkExpected(t, l)
		for _, v := range l.Variants {
			checkExpected(t, l.WithVariant(v.Name))
		}
	}
}

func checkExpected(t *testing.T, l Lock) {
	t.Helper()
	var seen []string
	for _, f := range l.Expected {
		for what, has := range map[string]bool{
			"a property that exists":   slices.Contains(checker.PropertyNames(), f.Property),
			"a cause":                  f.Cause != "",
			"a call":                   len(f.Calls) > 0 && !slices.Contains(f.Calls, ""),
			"the kind defect or limit": f.Kind == Defect || f.Kind == Limit,
			"a sentence in why":        strings.HasSuffix(f.Why, "."),
			"a source":                 f.Source != "",
		} {
			if !has {
				t.Errorf("%s: %v needs %s", l.Name, f.Signatures(), what)
			}
		}
		for _, signature := range f.Signatures() {
			if slices.Contains(seen, signature) {
				t.Errorf("%s lists %s twice", l.Name, signature)
			}
			seen = append(seen, signature)
		}
	}
}

func TestFindingsAreKnownOnlyInThePinnedVersion(t *testing.T) {
	const lostDelete = "liveness: never freed (acquire: delete)"
	pinned, err := Find("kazoo")
	must(t, err)
	for text, want := range map[string]bool{"kazoo": true, pinned.String(): true, "kazoo@2.8.0": false, pinned.String() + "rc1": false} {
		l, err := Find(text)
		must(t, err)
		if _, known := l.Known(lostDelete); known != want || l.ExpectsOn("zookeeper") != want {
			t.Errorf("%s: known is %v", text, known)
		}
	}
}

func TestDeparturesAreSentences(t *testing.T) {
	for _, l := range All() {
		for _, text := range l.Departures {
			if !strings.HasSuffix(text, ".") {
				t.Errorf("%s: %q is no sentence", l.Name, text)
			}
		}
	}
}
