package reports

import (
	"regexp"
	"strings"
	"testing"
)

// A line may break before any word of a client's text.
func TestNoLineBeginsWithACommand(t *testing.T) {
	var b strings.Builder
	r := &Run{Status: Error, Reasons: []string{strings.Repeat("::error::text ", 30)}, Remarks: []string{strings.Repeat("::error::text ", 30)}}
	if err := Text(&b, r, Options{Width: 60}); err != nil || regexp.MustCompile(`(?m)^\s*::`).MatchString(b.String()) {
		t.Errorf("%v:\n%s", err, &b)
	}
}

func TestJUnitNamesAreUnique(t *testing.T) {
	plain, faulty := &Run{Scenario: "turns", Backend: "etcd"}, &Run{Scenario: "turns", Backend: "etcd", AtMessage: "reset"}
	var b strings.Builder
	if err := JUnit(&b, "run", []Case{{Run: plain}, {Run: faulty}, {Run: plain, Variant: "etcd 3.4"}, {Run: plain}}); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"etcd", "etcd, with reset", "etcd, etcd 3.4", "etcd (2)"} {
		if n := strings.Count(b.String(), `<testcase name="`+name+`"`); n != 1 {
			t.Errorf("%d cases are named %q", n, name)
		}
	}
}
