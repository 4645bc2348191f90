package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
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

const (
	leases   = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
	jsonType = "application/json"
)

// reply is a Lease or a Status, with the code of the response.
type reply struct {
	code                  int
	Kind, Reason, Message string
	Metadata              struct{ ResourceVersion string }
}

// ask sends a request with the server's token.
func ask(ctx context.Context, server, method, path, contentType, body string) (reply, error) {
	u, err := url.Parse(server)
	if err != nil {
		return reply{}, err
	}
	token, _ := u.User.Password()
	q, err := http.NewRequestWithContext(ctx, method, u.Scheme+"://"+u.Host+path, strings.NewReader(body))
	if err != nil {
		return reply{}, err
	}
	q.Header.Set("Authorization", "Bearer "+token)
	q.Header.Set("Content-Type", contentType)
	r, err := kubernetesHTTP.Do(q)
	if err != nil {
		return reply{}, err
	}
	defer r.Body.Close()
	got := reply{code: r.StatusCode}
	err = json.NewDecoder(r.Body).Decode(&got)
	return got, err
}

func TestKubernetes(t *testing.T) {
	t.Run("Leases only", func(t *testing.T) { testServer(t, servers.Embedded) })
	t.Run("API server", func(t *testing.T) {
		bin, err := servers.Find(t.Context(), "kubernetes", "")
		if err != nil || bin.Path == servers.Embedded {
			t.Skipf("no kube-apiserver (lockcheck doctor says how to get it): %v", err)
		}
		testServer(t, bin.Path)
	})
}

func testServer(t *testing.T, path string) {
	l := serverstest.NewLocal(t, map[string]string{"kubernetes": path})
	server := backends.Server{Name: "kubernetes", Software: "kubernetes", Options: map[string]string{storeOf: "etcd"}}
	n := serverstest.Start(t, l, append(serverstest.One("etcd"), server))[1]
	checkRules(t, n.Endpoint().URL)
	if path == servers.Embedded {
		checkLacks(t, n.Endpoint().URL)
	}
	serverstest.Lifecycle(t, l, n, func(url string) error {
		r, err := ask(t.Context(), url, http.MethodPost, leases, jsonType, `{"metadata":{"name":"k"}}`)
		if err == nil && r.code != http.StatusCreated && r.code != http.StatusConflict {
			err = fmt.Errorf("status %d", r.code)
		}
		return err
	}, func(url string) (bool, error) {
		r, err := ask(t.Context(), url, http.MethodGet, leases+"/k", jsonType, "")
		return r.code == http.StatusOK, err
	}, true)
}

// checkRules checks the answers that both servers must give.
func checkRules(t *testing.T, server string) {
	version := "" // that the first request creates
	for _, c := range []struct {
		method, path, metadata, spec string
		code                         int
		reason                       string
	}{
		{"POST", "", `"name":"a.b-1"`, `"leaseDurationSeconds":1,"renewTime":"2026-01-02T03:04:05.000006Z"`, 201, ""},
		{"POST", "", `"name":"a.b-1"`, ``, 409, "AlreadyExists"},
		{"PUT", "/a.b-1", `"name":"a.b-1"`, ``, 422, "Invalid"},
		{"PUT", "/a.b-1", `"name":"a.b-1","resourceVersion":"FIRST"`, `"leaseDurationSeconds":0`, 422, "Invalid"},
		{"PUT", "/other", `"name":"a.b-1","resourceVersion":"FIRST"`, ``, 400, "BadRequest"},
		{"PUT", "/a.b-1", `"name":"a.b-1","resourceVersion":"FIRST"`, `"holderIdentity":"A"`, 200, ""},
		{"PUT", "/a.b-1", `"name":"a.b-1","resourceVersion":"FIRST"`, `"holderIdentity":"B"`, 409, "Conflict"},
		{"PUT", "/new", `"name":"new","labels":{"a.io/By":"A_1","b":""},"annotations":{"A.io/b":"c d"}`, ``, 201, ""},
		{"POST", "", ``, ``, 422, "Invalid"},
		{"POST", "", `"name":"Bad_Name"`, ``, 422, "Invalid"},
		{"POST", "", `"name":"` + strings.Repeat("a", 254) + `"`, ``, 422, "Invalid"},
		{"POST", "", `"name":"b","namespace":"other"`, ``, 400, "BadRequest"},
		{"POST", "", `"name":"b","labels":{"holder":"host:80"}`, ``, 422, "Invalid"},
		{"POST", "", `"name":"b","annotations":{"a b":""}`, ``, 422, "Invalid"},
		{"POST", "", `"name":"b"`, `"leaseDurationSeconds":0`, 422, "Invalid"},
		{"POST", "", `"name":"b"`, `"leaseDurationSeconds":1.5`, 400, "BadRequest"},
		{"POST", "", `"name":"b"`, `"leaseTransitions":-1`, 422, "Invalid"},
		{"POST", "", `"name":"b"`, `"renewTime":"2026-01-02T03:04:05Z"`, 400, "BadRequest"},
		{"POST", "", `"name":"b","resourceVersion":"FIRST"`, ``, 500, ""},
		{"GET", "/b", ``, ``, 404, "NotFound"},
	} {
		body := strings.ReplaceAll(`{"metadata":{`+c.metadata+`},"spec":{`+c.spec+`}}`, "FIRST", version)
		got, err := ask(t.Context(), server, c.method, leases+c.path, jsonType, body)
		if err != nil || got.code != c.code || got.Reason != c.reason || (got.Kind == "Lease") != (c.code < 300) {
			t.Errorf("%s %s %s: %+v (%v), want %d %s", c.method, c.path, body, got, err, c.code, c.reason)
		}
		version = cmp.Or(version, got.Metadata.ResourceVersion)
	}
}

// checkLacks checks that the built-in server names what only the real one can do.
func checkLacks(t *testing.T, server string) {
	const protobuf = "application/vnd.kubernetes.protobuf"
	for _, c := range []struct{ method, path, contentType, want string }{
		{"PATCH", leases + "/new", "application/merge-patch+json", "PATCH"},
		{"DELETE", leases + "/new", jsonType, "DELETE"},
		{"GET", leases, jsonType, "list"},
		{"GET", leases + "?watch=true", jsonType, "watch"},
		{"POST", leases, protobuf, protobuf},
		{"POST", leases + "?dryRun=All", jsonType, "dryRun"},
		{"POST", leases, jsonType, "generateName"},
		{"GET", "/api/v1/namespaces/default/configmaps/k", jsonType, "configmaps"},
	} {
		got, err := ask(t.Context(), server, c.method, c.path, c.contentType, `{"metadata":{"generateName":"a"}}`)
		if err != nil || got.code < 400 || got.Kind != "Status" || !strings.Contains(got.Message, c.want) || !strings.Contains(got.Message, "kube-apiserver") {
			t.Errorf("%s %s: %+v (%v), want a Status that names %s and the real server", c.method, c.path, got, err, c.want)
		}
	}
}
