package nemesis

import (
	"errors"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/nemesis/starve"
)

func TestMemoryLimitsTheTarget(t *testing.T) {
	f := &memory{limit: 8e6}
	if err := tryGroup(starve.Memory, f.setLimit); err != nil {
		t.Skip(err)
	}
	target, err := starve.StartFiller(32e6)
	if err != nil {
		t.Fatal(err)
	}
	defer target.Close(t.Context())
	defer f.Heal(t.Context())
	before := where(t, target.PID())
	if _, err := f.Inject(t.Context(), []Target{several{target.PID()}}); err != nil {
		t.Fatal(err)
	}
	err = errors.Join(target.Fill(), waitUntil(t.Context(), "the target hits the limit", func() (bool, error) {
		hits, err := limitHits(f.limited[0].Group)
		return hits > f.limited[0].probeHits, err
	}))
	if err != nil {
		t.Fatal(err)
	}
	if proof, err := f.Heal(t.Context()); err != nil || strings.Contains(string(proof), " 0 times") {
		t.Fatalf("heal: %q, %v", proof, err)
	}
	expect(t, before, target.PID())
}

func TestMemoryParams(t *testing.T) {
	for text, want := range map[string]int64{"32MB": 32e6, "1 gb": 1e9, "2MiB": 2 << 20, "": 0, "-1": 0, "999KB": 0, "2TB": 0, "lots": 0} {
		f, err := newMemory(map[string]string{"limit": text})
		if (err == nil) != (want > 0) || err == nil && f.(*memory).limit != want {
			t.Errorf("%q: %v, %v, want %d", text, f, err, want)
		}
	}
}
