package execute

import (
	"context"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
)

// explainKeys makes serial runs on new copies if a story has expiring keys that the serial runs lack.
// A new copy has nothing in its own cache, so it writes each key that a copy may write when an entry of that cache ends.
func (d *service) explainKeys(ctx context.Context, s *story) error {
	for !d.tools.restorer.replacesCopies {
		order := d.env.model.Serials.OrderForNewCopies(s.log)
		if order == nil {
			break
		}
		if err := d.repeatOnNewCopies(ctx, order); err != nil {
			return err
		}
		s.updateLog()
	}
	return nil
}

func (d *service) repeatOnNewCopies(ctx context.Context, order []int) error {
	serial := d.tools.serial
	names := []string{a, b}[:min(len(order), 2)]
	for _, name := range names {
		if err := serial.restart(ctx, name); err != nil {
			return err
		}
	}
	runs, err := serial.run(ctx, sequence{first: a, order: order})
	if err != nil {
		return err
	}
	for _, run := range runs {
		if err := d.env.learn(ctx, learn.Repeat{Run: run, OnNewCopies: true}); err != nil {
			return err
		}
	}
	for _, name := range names {
		if err := serial.warm(ctx, name); err != nil {
			return err
		}
	}
	return nil
}
