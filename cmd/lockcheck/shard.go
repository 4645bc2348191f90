package main

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/config/shard"
	"github.com/lockcheck/lockcheck/internal/explore"
)

const shardUsage = "split the test among CI jobs: 2/4 runs the second of four parts. lockcheck splits the generated stories of a lock, or the routes of a service"

// parseShard reads the value of --shard. The only shard of one is the whole test.
func parseShard(text string) (shard.Part, error) {
	part, err := shard.Parse(text)
	if err != nil {
		return part, usagef("--shard: %w", err)
	}
	if part.Of == 1 {
		return shard.Part{}, nil
	}
	return part, nil
}

// keepShard leaves out what belongs to other shards. Named scenarios alone are not divided, because a shard
// without any could not pass.
func (p *plan) keepShard(part shard.Part) error {
	if part.Of > 0 && len(p.Subjects) == 0 {
		return usagef("--shard splits generated stories, and this test has none: run the suite ci without --named, --faults and --network netns, or leave out --shard")
	}
	p.shard = part
	p.Cases = slices.DeleteFunc(p.Cases, func(c explore.Case) bool { return !part.Owns(c.Scenario.Name) })
	for i := range p.Subjects {
		p.Subjects[i].Shard = part
	}
	return nil
}
