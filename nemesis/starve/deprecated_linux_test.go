package starve

import (
	"context"
	"slices"
	"testing"
)

func TestBurnersStayOnTheirProcessor(t *testing.T) {
	cpus, err := Affinity(0)
	if err != nil {
		t.Fatal(err)
	}
	b, err := StartBurners(t.Context(), 2, cpus[0])
	t.Cleanup(func() { b.Close(context.Background()) })
	if err != nil || len(b.PIDs()) != 2 {
		t.Fatal(b.PIDs(), err)
	}
	for _, pid := range b.PIDs() {
		if got, err := Affinity(pid); !slices.Equal(got, cpus[:1]) {
			t.Errorf("runs on %v, want %v: %v", got, cpus[:1], err)
		}
		if err := Yields(pid); err != nil {
			t.Error(err)
		}
	}
	if err := b.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if threads, err := Threads(b.PIDs()[0]); len(threads) > 0 || err != nil {
		t.Errorf("a closed burner has the threads %v: %v", threads, err)
	}
}
