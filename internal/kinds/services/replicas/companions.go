package replicas

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/stage"
)

// companion is a further program that uses the data of a service, such as its worker. It runs as one copy, under its own name.
type companion struct {
	*program.Config
	early bool // the service depends on it, so it starts first
}

func (r *replica) isCompanion() bool { return servicelog.IsCompanion(r.name) }

// nameOf returns the name of a companion on the stage. It avoids the names of the copies and the servers.
func (s *session) nameOf(c companion) string {
	if stage.IsData(c.Name) || slices.Contains(append(s.rig.Stage.Servers(), servicelog.API, First, Second), c.Name) {
		return "service-" + c.Name
	}
	return c.Name
}

// launchCompanions starts the companions that the service depends on if early is true, and all others if it is false.
func (s *session) launchCompanions(early bool) {
	for _, r := range slices.Clone(s.copies[2:]) {
		if r.early == early {
			s.do(func() { s.launch(r) })
		}
	}
}

// awaitSigns waits until a companion has called a server, or has slept for two seconds. A companion that only serves requests calls no server.
func (s *session) awaitSigns(r *replica, signs startSigns) {
	s.watch.AwaitSleep(r, 2*second, s.Config.Timeout, signs.talked)
}

// dismiss lets the test go on without a companion.
func (s *session) dismiss(r *replica, why string) {
	s.fail(r.Stop())
	s.copies = slices.DeleteFunc(s.copies, func(other *replica) bool { return other == r })
	s.seen.Absent = append(s.seen.Absent, r.name)
	s.noteUntested(s.rig.Hide(fmt.Sprintf("the service %s, which %s", r.name, why)))
}

// noteCompanions adds a line to "Not tested" for each companion. In a test with recorded requests, a companion counts as
// having worked if it did so for any of them.
func (s *session) noteCompanions() {
	calls := s.model.Steps()
	if app, records := s.driver.(*application); records {
		calls = append(calls, app.worked...)
	}
	for _, r := range s.copies[min(2, len(s.copies)):] {
		line := fmt.Sprintf("faults in %s, which only had its calls held back: test it by itself, as a worker or a service", r.name)
		if len(calls.Of(r.name)) == 0 {
			line = fmt.Sprintf("the service %s, which did no work for these requests. If its work comes more than %v later, raise --linger", r.name, s.Config.Lingering())
		}
		s.noteUntested(line)
	}
}
