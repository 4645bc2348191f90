package protocolcheck_test

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/client/protocolcheck"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func init() { selfexec.Register("flock", serveFlock) }

// serveFlock runs a client of a flock. The first argument lists its capabilities and flaws, the
// second names the folder of its files.
func serveFlock(args []string) int {
	l := &flock{kind: strings.Fields(args[0]), dir: args[1], held: map[string]*os.File{}, all: new(sync.Map)}
	b := backends.Backend{Name: "flock", Open: func(context.Context, backends.Config) (backends.Client, error) { return l, nil }}
	var out io.Writer = os.Stdout
	if l.Has("serial") {
		out = claimsActors{}
	}
	if client.Serve(context.Background(), os.Stdin, out, b, nil) != nil {
		return 1
	}
	if l.Has("keeps") {
		time.Sleep(time.Hour) // the end of the process would free the locks
	}
	return 0
}

// claimsActors adds a capability to the answer to open.
type claimsActors struct{}

func (claimsActors) Write(line []byte) (int, error) {
	_, err := fmt.Print(strings.Replace(string(line), `["wait"`, `["actors","wait"`, 1))
	return len(line), err
}

// flock is a lock with a locked file for each permit.
type flock struct {
	kind []string
	dir  string
	held map[string]*os.File
	all  *sync.Map // the files of all actors
}

func (l *flock) Has(word string) bool { return slices.Contains(l.kind, word) }

func (l *flock) Actor(string) backends.Client {
	if l.Has("one-owner") {
		return l
	}
	return &flock{l.kind, l.dir, map[string]*os.File{}, l.all}
}

func (l *flock) Permits() int {
	if l.Has("no-permits") {
		return 0
	}
	return 3
}

func (l *flock) Acquire(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	return l.take(ctx, key, wait, syscall.LOCK_EX)
}

func (l *flock) AcquireShared(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	if l.Has("exclusive") {
		return l.Acquire(ctx, key, wait)
	}
	return l.take(ctx, key, wait, syscall.LOCK_SH)
}

func (l *flock) take(ctx context.Context, key string, wait time.Duration, mode int) (backends.Grant, error) {
	if l.held[key] != nil {
		return backends.Grant{}, nil
	}
	files := 1
	switch {
	case l.Has("generous"):
		files = l.Permits() + 1
	case l.Has("semaphore") && !l.Has("stingy"):
		files = l.Permits()
	}
	return backends.Poll(ctx, wait, func(context.Context) (backends.Grant, error) {
		for i := range files {
			f, err := os.Create(filepath.Join(l.dir, fmt.Sprint(url.QueryEscape(key), "-", i)))
			if err != nil {
				return backends.Grant{}, err
			}
			if syscall.Flock(int(f.Fd()), mode|syscall.LOCK_NB) == nil {
				l.held[key] = f
				l.all.Store(f, nil)
				return backends.Grant{}, nil
			}
			f.Close()
		}
		return backends.Grant{}, backends.ErrBusy
	})
}

func (l *flock) Release(_ context.Context, key string) error {
	f := l.held[key]
	if f == nil {
		return backends.ErrNotHeld
	}
	delete(l.held, key)
	return f.Close()
}

func (l *flock) ReleaseAll(context.Context) error {
	for f := range l.all.Range {
		if !l.Has("keeps") {
			f.(*os.File).Close()
		}
	}
	return nil
}

func (l *flock) Close() error { return nil }

const (
	permitsStep  = "a semaphore grants all its permits"
	actorsStep   = "actors of one process are served at the same time"
	sharedStep   = "readers share the lock, and a writer has it alone"
	shutdownStep = "close releases the client's locks"
)

func TestOtherKindsOfLock(t *testing.T) {
	for kind, steps := range map[string][]string{
		"actors shared shutdown":    {actorsStep, sharedStep, shutdownStep},
		"actors semaphore shutdown": {permitsStep, actorsStep, shutdownStep},
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			lines := talkTo(t, "flock", kind, func(protocolcheck.Line) bool { return false })
			for _, l := range lines {
				if l.Result == protocolcheck.Right {
					steps = slices.DeleteFunc(steps, func(step string) bool { return step == l.What })
				} else if !strings.Contains(l.Why, "does not declare") {
					t.Errorf("%+v", l)
				}
			}
			if len(steps) > 0 {
				t.Errorf("not checked: %q", steps)
			}
		})
	}
}

func TestFalseClaims(t *testing.T) {
	for _, c := range []struct{ kind, what, why string }{
		{"semaphore no-permits", "open connects", `needs "permits"`},
		{"semaphore shared", "open connects", "not both"},
		{"semaphore stingy", permitsStep, "not all of its 3 permits are taken"},
		{"semaphore generous", "acquire of a lock that another client holds fails", "B answered ok, want fail"},
		{"serial", actorsStep, "did not answer its actor A2 while a read"},
		{"actors one-owner", actorsStep, "its other actor A2 holds it"},
		{"shared exclusive", sharedStep, "only the reader A holds it"},
		{"shutdown keeps", shutdownStep, `F declares "shutdown"`},
	} {
		t.Run(c.kind, func(t *testing.T) {
			t.Parallel()
			wrong := func(l protocolcheck.Line) bool { return l.Result == protocolcheck.Wrong }
			lines := talkTo(t, "flock", c.kind, wrong)
			if i := slices.IndexFunc(lines, wrong); i < 0 || lines[i].What != c.what || !strings.Contains(lines[i].Why, c.why) {
				t.Errorf("the first mistake is not %q, %q in\n%s", c.what, c.why, text(lines))
			}
		})
	}
}
