package recorder

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/store"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/httpproxy"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// fullDisk is a service whose data cannot be saved.
type fullDisk struct {
	Data
	Traffic
	address string
	hidden  chan string
}

var errFull = errors.New("the disk is full")

func (*fullDisk) Track(context.Context, store.Opener) error { return errFull }
func (*fullDisk) Take() servicelog.Calls                    { return nil }
func (f *fullDisk) Address() string                         { return f.address }
func (*fullDisk) AwaitQuiet(context.Context, func() bool)   {}
func (f *fullDisk) HideCredentials(found []string)          { f.hidden <- strings.Join(found, " ") }

func TestAFailedSaveEndsTheTestsAndStillHidesTokens(t *testing.T) {
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"token": "Zq8k-%s-77fA"}`, r.URL.Path[1:])
	}))
	defer service.Close()
	front, err := httpproxy.Listen(0)
	if err != nil {
		t.Fatal(err)
	}
	defer front.Close()
	f := &fullDisk{address: service.Listener.Addr().String(), hidden: make(chan string, 10)}
	r := &Recorder{Service: f, Traffic: f, Data: f}
	_, err = r.Record(t.Context(), front, func(ctx context.Context) error {
		for _, user := range []string{"ada", "bob"} {
			response, err := http.Get(front.URL() + "/" + user)
			if err != nil {
				t.Fatal(err)
			}
			response.Body.Close()
			select {
			case hidden := <-f.hidden:
				if !strings.Contains(hidden, "Zq8k-"+user) {
					t.Errorf("%q is hidden instead of the token of %s", hidden, user)
				}
			case <-time.After(time.Minute):
				t.Fatalf("the token of %s is not hidden", user)
			}
		}
		<-ctx.Done()
		return nil
	})
	if !errors.Is(err, errFull) {
		t.Errorf("got %v", err)
	}
}
