package disk

import (
	"context"
	"fmt"
)

// Syncer is a target that can be made to sync. If it exposes no processes, the fault proves
// that it hits that sync.
//
// Deprecated: Implement [nemesis.Processes], which is enough for the proof.
type Syncer interface {
	// Sync makes the target write something and sync it. It may fail while the disk fails.
	Sync(ctx context.Context) error
}

// proveBySync returns an error unless the fault hits a sync of the target.
func (t touch) proveBySync(ctx context.Context, s Syncer) (string, error) {
	before := t.disk.Counts()
	answer := s.Sync(ctx)
	hit := t.disk.Counts().minus(before)
	if hit.Delayed+hit.Failed+hit.Refused == 0 {
		return "", fmt.Errorf("it was made to sync (answer: %v), but the fault hit none of its calls", answer)
	}
	return fmt.Sprintf("it was made to sync: %v", hit), nil
}
