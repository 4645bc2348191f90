package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/explain"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/memory"
)

// This file opens the further lanes of an application. Each gets its data from a run of the tests.

// recordedLane implements furtherLane on real servers. It never gets new servers, because they would lack its data.
type recordedLane struct{ *lane }

func (r recordedLane) isLost() bool { return r.servers.HasLostServer() || !r.executor.CanPlay() }

func (r recordedLane) locate(ctx context.Context, calls []execute.Blamed) []servicelog.Origin {
	return r.executor.Locate(ctx, calls...)
}

func (r recordedLane) withWorkshop(use func(explain.Workshop)) { use(r.executor) }

func (l *lanes) openLane(ctx context.Context, tests explore.Case, testsMayFail bool) (furtherLane, *execute.Application, error) {
	if err := l.checkFurtherLane(); err != nil {
		return nil, nil, err
	}
	setting := l.setting
	setting.Tell = func(string) {} // the first lane has said the same
	setting.Observe = nil          // an observer could not tell the lanes apart
	one := &lane{}
	x, err := l.start(one, setting, tests, execute.Pace{Hurry: true, Abort: ctx.Done()})
	if err == nil {
		err = errors.Join(checkRecording(x, testsMayFail), x.played.Discard())
	}
	if err != nil {
		l.shut(one)
		what, _, _ := strings.Cut(err.Error(), ". ") // the advice that follows is for settings that fail on any lane
		return nil, nil, fmt.Errorf("its recording failed: %s", what)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.further = append(l.further, one)
	return recordedLane{one}, x.Application, nil
}

// checkRecording returns why a further lane must not use its recording, or nil.
func checkRecording(x execution, testsMayFail bool) error {
	switch {
	case x.Application == nil:
		return cmp.Or(x.NoModel, x.Failure, errors.New("nothing was recorded"))
	case x.Application.Recording.Failure != "" && !testsMayFail:
		return fmt.Errorf("the tests failed (%s)", x.Application.Recording.Failure)
	}
	return nil
}

// measure notes what the first lane needs, once it has recorded the tests.
func (l *lanes) measure(first *lane, app *execute.Application) {
	l.unreadStore = first.executor.UnreadStore(app)
	// The loss of available memory also has the recording, and the containers that are not on the stage.
	l.size = max(first.executor.Memory(), l.availableAtFirst-memory.Available())
}

// checkFurtherLane returns why the application must not get another lane now, or nil.
func (l *lanes) checkFurtherLane() error {
	c := l.setting.Config
	if err := checkSharing(c, l.unreadStore); err != nil {
		return err
	}
	if c.Parallel > 0 { // the user knows better than the guesses below
		return nil
	}
	if address := fixedAddress(c); address != "" {
		return fmt.Errorf("all lanes would use %s. If that does no harm, set --parallel", address)
	}
	if file := l.changedFile(); file != "" {
		return fmt.Errorf("all lanes would write to %s. Keep such files in {dir}, or set --parallel if that does no harm", file)
	}
	return checkMemory(l.size, memory.Available())
}
