// Package leases serves the Leases of Kubernetes, for machines without its API server. It
// keeps them in etcd, as that server does, and refuses an update by a client that has not
// seen the newest version. It serves no other part of the API.
package leases

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/kubernetes"
)

func init() { servers.Embed("kubernetes", "Leases only", serve) }

// serve answers requests until it fails or is killed.
func serve(conf string) error {
	b, err := os.ReadFile(conf)
	if err != nil {
		return err
	}
	var c kubernetes.LeasesConfig
	if err := json.Unmarshal(b, &c); err != nil {
		return err
	}
	store, err := clientv3.New(clientv3.Config{Endpoints: []string{c.Store}, Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer store.Close()
	return http.ListenAndServe(c.Listen, handler(c, store))
}

func handler(c kubernetes.LeasesConfig, store *clientv3.Client) http.Handler {
	mux := http.NewServeMux()
	handle := func(pattern string, answer func(context.Context, *http.Request) (lease, error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "Bearer "+c.Token {
				http.Error(w, "wrong token", http.StatusUnauthorized)
				return
			}
			ctx, cancel := context.WithTimeout(r.Context(), time.Minute) // as the API server
			defer cancel()
			l, err := answer(ctx, r)
			status := http.StatusOK
			switch refused, ok := err.(refusal); {
			case ok:
				http.Error(w, http.StatusText(int(refused)), int(refused))
				return
			case err != nil:
				http.Error(w, err.Error(), http.StatusInternalServerError)
				return
			case r.Method == http.MethodPost:
				status = http.StatusCreated
			}
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(status)
			_ = json.NewEncoder(w).Encode(l) // fails only if the client has gone
		})
	}
	const path = "/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases"
	key := func(r *http.Request, name string) string {
		return c.Prefix + "/leases/" + r.PathValue("namespace") + "/" + name
	}
	handle("GET /readyz", func(ctx context.Context, _ *http.Request) (lease, error) {
		_, err := store.Get(ctx, c.Prefix)
		return lease{}, err
	})
	handle("GET "+path+"/{name}", func(ctx context.Context, r *http.Request) (lease, error) {
		found, err := store.Get(ctx, key(r, r.PathValue("name")))
		if err != nil {
			return lease{}, err
		}
		if len(found.Kvs) == 0 {
			return lease{}, refusal(http.StatusNotFound)
		}
		var l lease
		err = json.Unmarshal(found.Kvs[0].Value, &l)
		return l.at(found.Kvs[0].ModRevision), err
	})
	// put stores the Lease in the request unless another version than seen is there.
	put := func(ctx context.Context, r *http.Request, seen func(lease) (int64, error)) (lease, error) {
		var l lease
		if err := json.NewDecoder(r.Body).Decode(&l); err != nil {
			return l, refusal(http.StatusBadRequest)
		}
		version, err := seen(l)
		name, ok := l.Metadata["name"].(string)
		if err != nil || !ok {
			return l, refusal(http.StatusUnprocessableEntity)
		}
		b, err := json.Marshal(l)
		if err != nil {
			return l, err
		}
		k := key(r, name)
		done, err := store.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(k), "=", version)).Then(clientv3.OpPut(k, string(b))).Commit()
		if err == nil && !done.Succeeded {
			err = refusal(http.StatusConflict)
		}
		if err != nil {
			return l, err
		}
		return l.at(done.Header.Revision), nil
	}
	handle("POST "+path, func(ctx context.Context, r *http.Request) (lease, error) {
		return put(ctx, r, func(lease) (int64, error) { return 0, nil })
	})
	handle("PUT "+path+"/{name}", func(ctx context.Context, r *http.Request) (lease, error) {
		return put(ctx, r, func(l lease) (int64, error) {
			return strconv.ParseInt(fmt.Sprint(l.Metadata["resourceVersion"]), 10, 64)
		})
	})
	return mux
}

// lease is a Lease as the API encodes it.
type lease struct {
	Kind       string          `json:"kind"`
	APIVersion string          `json:"apiVersion"`
	Metadata   map[string]any  `json:"metadata"`
	Spec       json.RawMessage `json:"spec,omitempty"`
}

// at returns the Lease with the version that etcd gave it.
func (l lease) at(revision int64) lease {
	if l.Metadata != nil {
		l.Metadata["resourceVersion"] = strconv.FormatInt(revision, 10)
	}
	return l
}

// refusal is the status of a request that certainly had no effect.
type refusal int

func (r refusal) Error() string { return http.StatusText(int(r)) }
