package contents

import (
	"context"
	"time"

	"github.com/lockcheck/lockcheck/backends"
)

// Preload splits [Open] in two, so that the data can be read long before it is marked. The zero value is ready to use.
type Preload struct {
	// ProofTime is how long [Data.Prove] took during Read.
	ProofTime time.Duration

	data *Data
}

// Read reads all data. The result may only be closed, and Open takes over that duty.
func (p *Preload) Read(ctx context.Context, servers []backends.Endpoint) (_ *Data, err error) {
	p.data, err = Open(ctx, servers)
	return p.data, err
}

// Open is like [Open].
func (p *Preload) Open(ctx context.Context, _ []backends.Endpoint) (*Data, error) {
	return p.data, p.data.Mark(ctx)
}
