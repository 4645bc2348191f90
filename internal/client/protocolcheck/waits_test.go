package protocolcheck_test

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/client/protocolcheck"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func init() { selfexec.Register("waiter", serveWaiter) }

// serveWaiter runs a client of a flock that can block, cancel and end, but not write. The first argument names its
// flaw, the second the folder of its files.
func serveWaiter(args []string) int {
	flaw, dir := args[0], args[1]
	held := map[string]*os.File{}
	requests := make(chan func(), 1)
	go func() {
		for serve := range requests {
			serve()
		}
	}()
	cancels := map[int64]context.CancelFunc{}
	leaked := false
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		var q client.Request
		if json.Unmarshal(in.Bytes(), &q) != nil {
			return 1
		}
		if q.F == client.Cancel {
			if flaw != "deaf" {
				cancels[q.ID]()
			}
			continue
		}
		ctx, cancel := context.WithCancel(context.Background())
		cancels[q.ID] = cancel
		if q.Cancelled || leaked {
			cancel()
		}
		leaked = q.Cancelled && flaw == "leaky"
		if q.Block && flaw == "limited" {
			q.Wait = 0
		}
		requests <- func() {
			r := client.Response{ID: q.ID, Type: history.OK, Protocol: client.Version, Name: "waiter", Ends: true}
			r.Capabilities = []string{client.CanWait, client.CanBlock, client.CanCancel}
			switch q.F {
			case "open":
			case history.Acquire:
				held[q.Key], r.Type = awaitFile(ctx, filepath.Join(dir, url.QueryEscape(q.Key)), q.Wait)
			case history.Release:
				if held[q.Key].Close() != nil {
					r.Type = history.Fail
				}
			case client.End:
				if flaw == "endless" {
					r.Type = history.Fail
				}
			default:
				r.Type = history.Fail
			}
			line, _ := json.Marshal(r) // plain values cannot fail
			fmt.Printf("%s\n", line)
		}
	}
	return 0
}

func awaitFile(ctx context.Context, path string, ms int64) (*os.File, history.Type) {
	f, err := os.Create(path)
	for end := time.Now().Add(time.Duration(ms) * time.Millisecond); cmp.Or(err, ctx.Err()) == nil; time.Sleep(5 * time.Millisecond) {
		if syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil {
			return f, history.OK
		}
		if time.Now().After(end) {
			return nil, history.Fail
		}
	}
	return nil, history.Info
}

func TestBlockCancelAndEnd(t *testing.T) {
	const (
		block  = "acquire without a limit is granted on release"
		cancel = "a cancel ends its request, and no other"
		end    = "end is answered"
	)
	for _, c := range []struct {
		flaw, what string
		result     protocolcheck.Result
		why        string
	}{
		{"none", block, protocolcheck.Right, ""},
		{"none", cancel, protocolcheck.Right, ""},
		{"none", end, protocolcheck.Right, ""},
		{"limited", block, protocolcheck.Wrong, `B answered fail, want ok: it declares "block"`},
		{"deaf", cancel, protocolcheck.Wrong, "its acquire was cancelled, but it gave no response"},
		{"leaky", cancel, protocolcheck.Wrong, "must not reach a later one"},
		{"endless", end, protocolcheck.Wrong, `it states "ends"`},
	} {
		t.Run(c.flaw+": "+c.what, func(t *testing.T) {
			t.Parallel()
			reached := func(l protocolcheck.Line) bool { return l.What == c.what }
			lines := talkTo(t, "waiter", c.flaw, reached)
			if i := slices.IndexFunc(lines, reached); i < 0 || lines[i].Result != c.result || !strings.Contains(lines[i].Why, c.why) {
				t.Errorf("want %s %q in\n%s", c.result, c.why, text(lines))
			}
		})
	}
}
