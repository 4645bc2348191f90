package moves

import (
	"fmt"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/scenarios"
)

// addCancellation adds the edge that cancels the caller at a message of its acquire or its release.
func (p *Plan) addCancellation(plain *edge, at scenarios.At, path string) {
	if !plain.move.cancellable || !p.lock.can(client.CanCancel) {
		return
	}
	at.Fault = client.Cancel
	name := fmt.Sprintf("%s at%s of %s, taken %t", at.Fault, path, plain.move.name, plain.from.Taken())
	p.addOrdinaryFault(plain, at, nil, name, client.Cancel)
}
