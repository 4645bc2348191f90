package scenarios_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/scenarios"
)

const merged = `x-head: &head {name: "EU/web: nightly", clients: [A, B]}
x-hold: &hold {mode: hold}
<<: *head
steps:
  - &cut {fault: partition, on: &a A, with: {<<: *hold}}
  - &take {client: *a, do: acquire, within: 1s}
  - {<<: [{client: B}, *take], do: check}
  - *take
`

func TestMergesWorkAtEveryLevel(t *testing.T) {
	s, err := scenarios.Parse("f.yaml", []byte(merged))
	if err != nil {
		t.Fatal(err)
	}
	second := scenarios.Duration{Time: 1e9}
	want := []scenarios.Step{
		{Fault: "partition", On: []string{"A"}, With: map[string]string{"mode": "hold"}, Within: scenarios.Duration{Time: scenarios.DefaultWithin}, Line: 5},
		{Client: "A", Do: "acquire", Within: second, Line: 6},
		{Client: "B", Do: "check", Within: second, Line: 7},
		{Client: "A", Do: "acquire", Within: second, Line: 8},
	}
	if s.Name != "EU/web: nightly" || !reflect.DeepEqual(s.Steps, want) {
		t.Errorf("%s has the steps %+v", s.Name, s.Steps)
	}
	edited, err := s.Edit(scenarios.Edit{Omit: []string{"partition"}})
	if err != nil || edited.Name != s.Name || len(edited.Steps) != 3 || edited.Steps[0].Client != "A" {
		t.Errorf("without the step that has an anchor: %+v, %v", edited, err)
	}
}

func TestAMistakeNamesTheLineWhereItWasTyped(t *testing.T) {
	for text, want := range map[string]string{
		strings.Replace(merged, "within", "witin", 1):            `f.yaml:6: unknown field "witin" of a step: did you mean "within"?`,
		strings.Replace(merged, "do: check", "do: renew", 1):     "f.yaml:7: B cannot renew before it has acquired the lock",
		merged + "  - *cut\n":                                    `f.yaml:9: fault "partition" has been in effect since line 5: heal it first, or name all targets there`,
		merged + "  - {client: “B”, do: check}\n":                `f.yaml:9: unknown client "“B”": there are A, B (this line has curly quotes: type straight ones)`,
		merged + "alone: 'true'\n":                               `f.yaml:9: "alone" must be true or false, not "true": remove the quotes`,
		strings.Replace(merged, "[A, B]", "[A, B, observer]", 1): `f.yaml:1: a client cannot be named "observer": the history uses that name`,
	} {
		if _, err := scenarios.Parse("f.yaml", []byte(text)); err == nil || err.Error() != want {
			t.Errorf("got  %v\nwant %s", err, want)
		}
	}
}
