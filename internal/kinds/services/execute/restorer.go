package execute

import (
	"context"
	"fmt"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// restorer brings back the initial state between two runs.
type restorer struct {
	env      *env
	launcher *launcher
	backlog  *backlog
	// replacesCopies is set if the copies remember their requests. Each restore then restarts the copies that were used.
	replacesCopies bool
}

// restore undoes all changes, and begins a new run.
func (r *restorer) restore(ctx context.Context) error {
	return r.restorePart(ctx, func(contents.Change) bool { return true }, a, b)
}

// restorePart undoes the chosen changes, and begins a new run. That run must use only the named copies.
func (r *restorer) restorePart(ctx context.Context, which func(contents.Change) bool, names ...string) error {
	e := r.env
	unpin := e.traffic.Pin() // no queued work may begin during the restore
	defer unpin()
	if err := r.backlog.finishStarted(ctx); err != nil {
		return err
	}
	e.data.ResetAge()
	if err := e.rules.rewind(ctx, e, which); err != nil {
		return err
	}
	for _, name := range names {
		if !r.replacesCopies || !r.launcher.used[name] || !e.copies.Runs(name) {
			continue
		}
		if err := r.launcher.launch(ctx, name); err != nil {
			return err
		}
		if err := e.data.Undo(ctx, which); err != nil {
			return err
		}
	}
	if err := r.resetOtherStores(ctx); err != nil {
		return err
	}
	e.beginRun()
	return nil
}

func undoChanges(ctx context.Context, e *env, which func(contents.Change) bool) error {
	return e.data.Undo(ctx, which)
}

// resetOtherStores runs --reset. Without that flag, it runs --setup again if the requests change no data that lockcheck can restore.
func (r *restorer) resetOtherStores(ctx context.Context) error {
	e := r.env
	if e.config.Reset != "" {
		return e.runOrFail(ctx, "reset", e.config.Reset)
	}
	failure, err := e.shell.Run(ctx, "reset", e.model.Reset)
	if failure != "" {
		return fmt.Errorf("the requests change no data that lockcheck can restore, and --setup fails when it runs again: %s. "+
			"Restore the data with --reset", failure)
	}
	return err
}
