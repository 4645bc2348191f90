package kubernetes

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestMain(m *testing.M) { serverstest.Main(m) }

// askForLease sends a request about the Lease k, and returns the answer's status.
func askForLease(ctx context.Context, server, method, path, body string) (int, error) {
	u, err := url.Parse(server)
	if err != nil {
		return 0, err
	}
	token, _ := u.User.Password()
	u.User, u.Path = nil, "/apis/coordination.k8s.io/v1/namespaces/default/leases"+path
	q, err := http.NewRequestWithContext(ctx, method, u.String(), strings.NewReader(body))
	if err != nil {
		return 0, err
	}
	q.Header.Set("Authorization", "Bearer "+token)
	q.Header.Set("Content-Type", "application/json")
	r, err := kubernetesHTTP.Do(q)
	if err != nil {
		return 0, err
	}
	return r.StatusCode, r.Body.Close()
}

func TestKubernetes(t *testing.T) {
	t.Run("Leases only", func(t *testing.T) { kubernetesLifecycle(t, servers.Embedded) })
	t.Run("API server", func(t *testing.T) {
		bin, err := servers.Find(t.Context(), "kubernetes", "")
		if err != nil || bin.Path == servers.Embedded {
			t.Skipf("no kube-apiserver (lockcheck doctor says how to get it): %v", err)
		}
		kubernetesLifecycle(t, bin.Path)
	})
}

func kubernetesLifecycle(t *testing.T, path string) {
	l := serverstest.NewLocal(t, map[string]string{"kubernetes": path})
	server := backends.Server{Name: "kubernetes", Software: "kubernetes", Options: map[string]string{storeOf: "etcd"}}
	n := serverstest.Start(t, l, append(serverstest.One("etcd"), server))[1]
	serverstest.Lifecycle(t, l, n, func(url string) error {
		status, err := askForLease(t.Context(), url, http.MethodPost, "", `{"metadata":{"name":"k"}}`)
		if err == nil && status != http.StatusCreated && status != http.StatusConflict {
			err = fmt.Errorf("status %d", status)
		}
		return err
	}, func(url string) (bool, error) {
		status, err := askForLease(t.Context(), url, http.MethodGet, "/k", "")
		return status == http.StatusOK, err
	}, true)
}
