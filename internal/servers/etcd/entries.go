package etcd

import (
	"context"
	"net/http"
	"strings"
)

// Mentions implements servers.Eraser. An entry is a key.
func (m *etcd) Mentions(ctx context.Context, text string) (names []string, err error) {
	var found struct {
		KVs []struct {
			Key []byte `json:"key"`
		} `json:"kvs"`
	}
	allKeys := map[string]any{"key": []byte{0}, "range_end": []byte{0}, "keys_only": true}
	err = call(ctx, http.MethodPost, m.URL()+"/v3/kv/range", allKeys, &found)
	for _, kv := range found.KVs {
		if name := string(kv.Key); strings.Contains(name, text) {
			names = append(names, name)
		}
	}
	return names, err
}

// Erase implements servers.Eraser. The lease of the key stays.
func (m *etcd) Erase(ctx context.Context, name, _ string) error {
	return call(ctx, http.MethodPost, m.URL()+"/v3/kv/deleterange", map[string]any{"key": []byte(name)}, nil)
}
