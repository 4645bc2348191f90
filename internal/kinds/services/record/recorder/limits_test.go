package recorder

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/store"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// idle is a service and a store that do nothing. Its traffic has the calls that a test puts there.
type idle struct{ calls servicelog.Calls }

func (*idle) Address() string                               { return "" }
func (*idle) AwaitQuiet(context.Context, func() bool)       {}
func (*idle) HideCredentials([]string)                      {}
func (*idle) IsBackground(*servicelog.Call) bool            { return false }
func (*idle) Wake()                                         {}
func (*idle) Track(context.Context, store.Opener) error     { return nil }
func (*idle) Mark(context.Context) error                    { return nil }
func (*idle) Prove(context.Context) (bool, error)           { return false, nil }
func (*idle) Save(context.Context) (*contents.Point, error) { return &contents.Point{}, nil }

func (i *idle) Take() servicelog.Calls {
	calls := i.calls
	i.calls = nil
	return calls
}

// recordBodies sends a request with each body. Request i makes one call, with the command i.
func recordBodies(t *testing.T, r *Recorder, bodies ...string) Recording {
	service := &idle{}
	r.Service = service
	r.Traffic = service
	r.Data = service
	r.calls = map[statement]*servicelog.Call{}
	for i, body := range bodies {
		if _, err := r.add(t.Context(), request.Recorded{Method: "POST", Target: "/", Body: body}, true); err != nil {
			t.Fatal(err)
		}
		service.calls = append(service.calls, &servicelog.Call{Command: fmt.Sprint(i)})
	}
	if err := r.Finish(t.Context()); err != nil {
		t.Fatal(err)
	}
	recording, _ := r.Result()
	for i, e := range recording.Exchanges {
		if len(e.Calls) != 1 || e.Calls[0].Command != fmt.Sprint(i) {
			t.Errorf("request %d has the calls of another", i)
		}
	}
	return recording
}

func TestUploadsLeaveRoomForSmallRequests(t *testing.T) {
	got := recordBodies(t, &Recorder{bytes: mostBytes - reservedBytes}, strings.Repeat(" ", smallBody+1), "{}").Exchanges
	if got[0].Obstacle == "" || got[1].Obstacle != "" || got[1].Body != "{}" {
		t.Errorf("the obstacles are %q and %q", got[0].Obstacle, got[1].Obstacle)
	}
}

func TestTheLastRecordedRequestGetsNoLaterWrites(t *testing.T) {
	got := recordBodies(t, &Recorder{recording: Recording{Requests: mostRequests - 1}}, "", "", "")
	if len(got.Exchanges) != 1 || got.Skipped != 2 {
		t.Errorf("%d requests were recorded, and %d skipped", len(got.Exchanges), got.Skipped)
	}
}
