package replicas

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/model"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/stage"
)

// companion is a further program that uses the data of a service, such as its worker. It runs as one copy, under its own name.
type companion struct {
	*program.Config
	early bool // the service depends on it, so it starts first
}

func (r *replica) isCompanion() bool { return servicelog.IsCompanion(r.name) }

var errEndsAtOnce = errors.New(model.Succeeded)

// nameOf returns the name of a companion on the stage. It avoids the names of the copies and the servers.
func (s *session) nameOf(c companion) string {
	if stage.IsData(c.Name) || slices.Contains(append(s.rig.Stage.Servers(), servicelog.API, First, Second), c.Name) {
		return "service-" + c.Name
	}
	return c.Name
}

// launchCompanions starts those that the service depends on, or else the others.
func (s *session) launchCompanions(early bool) {
	for _, r := range slices.Clone(s.copies[2:]) {
		if r.early == early {
			s.do(func() { s.launch(r) })
		}
	}
}

// awaitSigns waits until a companion has called a server. One that only takes requests calls none, so sleep counts too.
func (s *session) awaitSigns(r *replica, signs startSigns) {
	s.watch.AwaitSleep(r, 2*second, s.Config.Timeout, signs.talked)
}

// dismiss lets the test go on without a companion.
func (s *session) dismiss(r *replica, why string) {
	s.fail(r.Stop())
	s.copies = slices.DeleteFunc(s.copies, func(other *replica) bool { return other == r })
	s.seen.Untested = append(s.seen.Untested, s.rig.Hide(fmt.Sprintf("the service %s, which %s", r.name, why)))
}
