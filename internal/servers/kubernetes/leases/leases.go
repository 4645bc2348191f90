// Package leases serves the Leases of Kubernetes, for machines without its API server. It
// keeps them in etcd, as that server does, and refuses an update by a client that has not
// seen the newest version. Clients can get, create and update a Lease in JSON. It refuses
// everything else with a Status that names what it lacks.
package leases

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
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
	handle := func(pattern string, answer func(*http.Request) (code int, body any, err error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			ctx, cancel := context.WithTimeout(r.Context(), time.Minute) // as the API server
			defer cancel()
			var code int
			var body any
			var err error = refusal{http.StatusUnauthorized, "Unauthorized", "wrong token"}
			if r.Header.Get("Authorization") == "Bearer "+c.Token {
				code, body, err = answer(r.WithContext(ctx))
			}
			if err != nil {
				refused := refusal{http.StatusInternalServerError, "", err.Error()}
				errors.As(err, &refused)
				code, body = refused.code, refused.status()
			}
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(code)
			_ = json.NewEncoder(w).Encode(body) // fails only if the client has gone
		})
	}
	const path = "/apis/" + apiVersion + "/namespaces/{namespace}/leases"
	s := storage{store, c.Prefix}
	handle("GET /readyz", func(r *http.Request) (int, any, error) {
		_, err := store.Get(r.Context(), c.Prefix)
		return http.StatusOK, "ok", err
	})
	handle("GET "+path+"/{name}", s.get)
	handle("POST "+path, s.create)
	handle("PUT "+path+"/{name}", s.update)
	for _, pattern := range []string{path, path + "/{name}"} {
		handle(pattern, func(r *http.Request) (int, any, error) {
			verb := r.Method
			if verb == http.MethodGet {
				verb = "list and watch"
			}
			return 0, nil, lacks(http.StatusMethodNotAllowed, "MethodNotAllowed", verb)
		})
	}
	handle("/", func(r *http.Request) (int, any, error) {
		return 0, nil, lacks(http.StatusNotFound, "NotFound", r.URL.EscapedPath())
	})
	return mux
}

// storage answers requests from the Leases in etcd.
type storage struct {
	etcd   *clientv3.Client
	prefix string
}

func (s storage) key(namespace, name string) string {
	return s.prefix + "/leases/" + namespace + "/" + name
}

func (s storage) get(r *http.Request) (int, any, error) {
	name := r.PathValue("name")
	found, err := s.etcd.Get(r.Context(), s.key(r.PathValue("namespace"), name))
	if err != nil {
		return 0, nil, err
	}
	if len(found.Kvs) == 0 {
		return 0, nil, about(name, http.StatusNotFound, "NotFound", "not found")
	}
	var l lease
	err = json.Unmarshal(found.Kvs[0].Value, &l)
	return http.StatusOK, l.at(found.Kvs[0].ModRevision), err
}

func (s storage) create(r *http.Request) (int, any, error) {
	l, err := readLease(r)
	if err != nil {
		return 0, nil, err
	}
	if version, _ := strconv.ParseInt(l.Metadata.ResourceVersion, 10, 64); version != 0 {
		return 0, nil, errors.New("resourceVersion should not be set on objects to be created") // the API server answers 500 too
	}
	l, err = s.put(r.Context(), l, 0, about(l.Metadata.Name, http.StatusConflict, "AlreadyExists", "already exists"))
	return http.StatusCreated, l, err
}

// update also creates a Lease, if the request has no version.
func (s storage) update(r *http.Request) (int, any, error) {
	l, err := readLease(r)
	if err != nil {
		return 0, nil, err
	}
	name := l.Metadata.Name
	seen, err := strconv.ParseInt(cmp.Or(l.Metadata.ResourceVersion, "0"), 10, 64)
	switch {
	case err != nil:
		return 0, nil, invalid(name, "metadata.resourceVersion: must be a number")
	case seen == 0:
		l, err = s.put(r.Context(), l, 0, invalid(name, "metadata.resourceVersion: must be specified for an update"))
		return http.StatusCreated, l, err
	}
	l, err = s.put(r.Context(), l, seen, about(name, http.StatusConflict, "Conflict", "has been modified: apply your changes to the latest version"))
	return http.StatusOK, l, err
}

// put stores a Lease, and returns it with its new version. It returns conflict if the stored
// version is not the one seen; 0 stands for no Lease.
func (s storage) put(ctx context.Context, l lease, seen int64, conflict refusal) (lease, error) {
	b, err := json.Marshal(l)
	if err != nil {
		return l, err
	}
	k := s.key(l.Metadata.Namespace, l.Metadata.Name)
	done, err := s.etcd.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(k), "=", seen)).Then(clientv3.OpPut(k, string(b))).Commit()
	switch {
	case err != nil:
		return l, err
	case !done.Succeeded:
		return l, conflict
	}
	return l.at(done.Header.Revision), nil
}
