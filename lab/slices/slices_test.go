package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/library"
)

func TestEachLockOfTheCatalogueIsInOneSlice(t *testing.T) {
	var got, want []string
	for _, s := range gate {
		if s.area == catalogue {
			got = append(got, strings.Fields(strings.TrimPrefix(s.args[1], "LIBRARIES="))...)
		}
	}
	for _, l := range library.All() {
		want = append(want, l.Name)
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("the slices have\n%v, and the catalogue has\n%v", got, want)
	}
}

func TestMakeKnowsEachSlice(t *testing.T) {
	for _, s := range gate {
		if out, err := exec.Command("make", append([]string{"-n", "-C", "../.."}, s.args...)...).CombinedOutput(); err != nil {
			t.Errorf("%v: %v\n%s", s.args, err, out)
		}
	}
}

func TestTheNightlyWorkflowHasAJobForEachSlice(t *testing.T) {
	var workflow struct {
		Jobs map[string]struct {
			Strategy struct{ Matrix struct{ Slice []int } }
		}
	}
	text, err := os.ReadFile("../../.github/workflows/gate.yml")
	if err = errors.Join(err, yaml.Unmarshal(text, &workflow)); err != nil {
		t.Fatal(err)
	}
	var want []int
	for i := range gate {
		want = append(want, i+1)
	}
	if got := workflow.Jobs["gate"].Strategy.Matrix.Slice; !slices.Equal(got, want) {
		t.Errorf("the matrix has the slices %v, want %v", got, want)
	}
}

func TestAnyTotalCoversEachSliceOnce(t *testing.T) {
	for _, total := range []int{1, 12, len(gate)} {
		times := map[string]int{}
		for part := 1; part <= total; part++ {
			count := func(s slice) error {
				times[fmt.Sprint(s.args)]++
				return nil
			}
			if err := run(fmt.Sprint(part, "/", total), count); err != nil {
				t.Fatal(err)
			}
		}
		for _, s := range gate {
			if n := times[fmt.Sprint(s.args)]; n != 1 {
				t.Errorf("with a total of %d, %v runs %d times", total, s.args, n)
			}
		}
	}
}

func TestAFailedSliceFailsTheGateAndStopsNoOther(t *testing.T) {
	played := 0
	err := run("1/1", func(slice) error {
		if played++; played == 2 {
			return errors.New("exit status 2")
		}
		return nil
	})
	if want := fmt.Sprint("failed: 2/", len(gate)); err == nil || err.Error() != want || played != len(gate) {
		t.Errorf("%v after %d slices, want %q", err, played, want)
	}
}

func TestAChoiceWithoutASliceIsNoPass(t *testing.T) {
	for _, choice := range []string{"3", "0/4", "5/4", "200/200"} {
		if err := run(choice, func(slice) error { return nil }); err == nil {
			t.Errorf("%s passes", choice)
		}
	}
}

func TestTouched(t *testing.T) {
	for files, want := range map[string]string{
		"":                                 "no slice",
		"CHANGELOG.md":                     "no slice",
		"lab/gate/locks_test.go":           ": 1-18 (locks).",
		"lab/gate/locks_test.go README.md": ": 1-18 (locks), 25 (docs).",
	} {
		if got := touched(strings.Fields(files)); !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", files, got, want)
		}
	}
	got := touched([]string{"a/new/folder/file.go"})
	for _, s := range gate {
		if !strings.Contains(got, "("+string(s.area)+")") {
			t.Errorf("an unknown file must touch the area %s: %s", s.area, got)
		}
	}
	for _, r := range reaches {
		if _, err := os.Stat("../../" + r.path); err != nil {
			t.Error(err)
		}
	}
}
