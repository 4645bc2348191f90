package main

import (
	"fmt"
	"slices"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/shard"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/run"
)

func TestShardsShareTheVariants(t *testing.T) {
	for _, c := range []struct {
		part      shard.Part
		hasBudget bool
		want      []string // each subject's command, whether it is short, and its shard
	}{
		{shard.Part{}, false, []string{"[lock] false ", "[lock a] true ", "[lock b] true ", "[lock c] true "}},
		{shard.Part{N: 1, Of: 2}, false, []string{"[lock] false 1/2", "[lock a] true ", "[lock c] true "}},
		{shard.Part{N: 2, Of: 2}, false, []string{"[lock] false 2/2", "[lock b] true "}},
		{shard.Part{N: 2, Of: 2}, true, []string{"[lock] false 2/2", "[lock a] false 2/2", "[lock b] false 2/2", "[lock c] false 2/2"}},
	} {
		var p plan
		p.Subjects = []run.Spec{{Client: []string{"lock"}}}
		for _, name := range []string{"a", "b", "c"} {
			p.flags.variant.offered = append(p.flags.variant.offered, library.Variant{Name: name, Args: []string{name}})
		}
		if err := p.keepShard(c.part); err != nil {
			t.Fatal(err)
		}
		p.addVariants(c.hasBudget)
		var got []string
		for _, s := range p.Subjects {
			got = append(got, fmt.Sprintf("%v %v %v", s.Client, s.Short, s.Shard))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("shard %q, budget %v: %q", c.part, c.hasBudget, got)
		}
	}
}
