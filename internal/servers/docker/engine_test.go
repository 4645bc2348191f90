package docker

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// fake connects to a server that answers like an engine.
func fake(t *testing.T, component string, handle func(w http.ResponseWriter, r *http.Request)) *Engine {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/_ping"):
			w.Header().Set("Api-Version", "1.41")
		case strings.HasSuffix(r.URL.Path, "/version"):
			_ = json.NewEncoder(w).Encode(map[string]any{"Version": "1.2", "Os": "linux", "Components": []any{map[string]string{"Name": component}}})
		default:
			handle(w, r)
		}
	}))
	t.Cleanup(s.Close)
	t.Setenv("DOCKER_HOST", "tcp://"+strings.TrimPrefix(s.URL, "http://"))
	t.Setenv("DOCKER_TLS_VERIFY", "")
	e, err := Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close() })
	return e
}

func TestConnectTellsWhoAnswers(t *testing.T) {
	for component, podman := range map[string]bool{"Engine": false, "Podman Engine": true} {
		if e := fake(t, component, http.NotFound); e.Podman != podman || e.Version != "1.2" || e.OS != "linux" || e.Host() != "" {
			t.Errorf("%s is taken for %+v", component, e)
		}
	}
}

func TestWhatIsGoneNeedNotBeRemoved(t *testing.T) {
	e := fake(t, "Engine", func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusNotFound)
		_, _ = w.Write([]byte(`{"message": "no such container"}`))
	})
	if err := e.Start(t.Context(), "x"); err == nil || !strings.Contains(err.Error(), "no such container") {
		t.Errorf("Start = %v, want what the engine said", err)
	}
	if err := e.Remove(t.Context(), "x"); err != nil {
		t.Errorf("Remove = %v", err)
	}
}

func TestPullFailsOnTheWay(t *testing.T) {
	e := fake(t, "Engine", func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			w.WriteHeader(http.StatusNotFound) // the engine does not have the image
			return
		}
		_, _ = w.Write([]byte("{\"status\": \"Pulling\"}\n{\"errorDetail\": {\"message\": \"toomanyrequests\"}}\n"))
	})
	if err := e.Obtain(t.Context(), "redis:7"); err == nil || !strings.Contains(err.Error(), "toomanyrequests") {
		t.Errorf("Obtain = %v, want the error of the second line", err)
	}
}

func TestRequestsEndWithTheirContext(t *testing.T) {
	e := fake(t, "Engine", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := e.Wait(ctx, "x"); !errors.Is(err, context.Canceled) {
		t.Errorf("Wait = %v", err)
	}
}
