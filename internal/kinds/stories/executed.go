package stories

import (
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/hooks"
)

// describeHooks adds the executed lines to a total, or says why they are not known. No client may be running.
func (s *search) describeHooks(t *explore.Total) {
	client := s.spec.Client
	if len(client) == 0 || s.virtual() {
		return
	}
	if hooks.LacksRaceDetector(client) {
		t.Skipped = append(t.Skipped, "data races (the client was built without -race, which needs a C compiler)")
	}
	const what = "the library's lines, and pauses of one thread there"
	if s.spec.Lines == nil {
		if hooks.HasLauncher(client) && s.spec.Library == "" {
			t.Skipped = append(t.Skipped, what+" (name the lock's packages under "+settings.HooksField+" in "+settings.FileName+")")
		}
		return
	}
	t.Files = s.spec.Lines.Executed()
	obstacles := s.spec.Lines.Obstacles()
	if t.Files == nil && obstacles == nil {
		obstacles = []string{"the client has loaded no code in " + strings.Join(s.spec.Hooks, ", ") + ": check the names under " + settings.HooksField}
	}
	if obstacles != nil {
		t.Skipped = append(t.Skipped, what+" ("+s.spec.Secrets().Hide(obstacles[0])+")")
	}
}
