// Command mylock is a correct lock on etcd, for `lockcheck run`. Replace open, Acquire and
// Release with calls of your own lock.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"time"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

func main() {
	// Capabilities say what the lock can do. Remove "token" if yours has no fencing token.
	// Add "keepalive" if it renews its lease by itself. "cancel" says that the calls end with
	// their context, and "confirms" that Release notices a lost lock. The protocol has more:
	// https://github.com/lockcheck/lockcheck/blob/main/docs/client-protocol.md#capabilities
	adapter.Main(adapter.Adapter{Name: "my-lock", Capabilities: []string{"lease", "token", "cancel", "confirms"}, Open: open})
}

type lock struct {
	url    string
	ttl    time.Duration
	tokens adapter.Handles[int64] // keep your library's lock objects here
}

// open connects to the servers of "backend" in lockcheck.yaml. c.TTL is the lease to request.
func open(_ context.Context, c adapter.Config) (adapter.Lock, error) {
	seconds := time.Duration(math.Ceil(c.TTL.Seconds()))
	return &lock{url: c.URLs[0], ttl: seconds * time.Second}, nil
}

// Actor returns the lock for one goroutine. Share with the others what your program shares, such as a client.
func (l *lock) Actor(string) adapter.Lock { return &lock{url: l.url, ttl: l.ttl} }

// Acquire tries once. If your library can wait, declare "wait" and pass it the last argument.
// ErrBusy means "certainly not granted"; after any other error, nobody knows.
func (l *lock) Acquire(ctx context.Context, key string, _ time.Duration) (adapter.Grant, error) {
	asked := time.Now()
	lease, err := l.etcd(ctx, "lease/grant", object{"TTL": l.ttl.Seconds()})
	if err != nil {
		return adapter.Grant{}, err
	}
	put := object{"request_put": object{"key": []byte(key), "lease": lease.ID}}
	answer, err := l.etcd(ctx, "kv/txn", object{"compare": []object{created(key, 0)}, "success": []object{put}})
	switch {
	case err != nil:
		return adapter.Grant{}, err
	case !answer.Succeeded:
		return adapter.Grant{}, adapter.ErrBusy
	case time.Since(asked) >= l.ttl:
		return adapter.Grant{}, errors.New("the lease was over when the answer came")
	}
	l.tokens.Put(key, answer.Header.Revision)
	return adapter.Grant{Token: answer.Header.Revision, Lease: l.ttl}, nil
}

// Release returns ErrNotHeld for "certainly not held".
func (l *lock) Release(ctx context.Context, key string) error {
	token, used := l.tokens.Release(key) // a second release gets the same token, and so reaches the library
	if !used {
		return adapter.ErrNotHeld
	}
	mine := []object{created(key, token)} // with mine = nil, this deletes anybody's lock
	remove := object{"request_delete_range": object{"key": []byte(key)}}
	answer, err := l.etcd(ctx, "kv/txn", object{"compare": mine, "success": []object{remove}})
	if err == nil && !answer.Succeeded {
		return adapter.ErrNotHeld
	}
	return err
}

// The rest stands in for a library.

type object = map[string]any

// created returns the condition that key was created at revision. 0 means that it does not exist.
func created(key string, revision int64) object {
	return object{"key": []byte(key), "target": "CREATE", "create_revision": revision}
}

type response struct {
	ID, Message string
	Succeeded   bool
	Header      struct {
		Revision int64 `json:",string"`
	}
}

func (l *lock) etcd(ctx context.Context, call string, request object) (answer response, err error) {
	body, err := json.Marshal(request)
	if err != nil {
		return answer, err
	}
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, l.url+"/v3/"+call, bytes.NewReader(body))
	if err != nil {
		return answer, err
	}
	r, err := http.DefaultClient.Do(q)
	if err != nil {
		return answer, err
	}
	defer r.Body.Close()
	if err = json.NewDecoder(r.Body).Decode(&answer); r.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", r.Status, answer.Message)
	}
	return answer, err
}
