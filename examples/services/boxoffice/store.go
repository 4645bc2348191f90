package main

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

type store struct{ etcd *clientv3.Client }

// transaction starts again if another one changes a key that it has read.
type transaction = concurrency.STM

func (s store) transact(ctx context.Context, apply func(transaction) error) error {
	_, err := concurrency.NewSTM(s.etcd, apply, concurrency.WithAbortContext(ctx), concurrency.WithIsolation(concurrency.RepeatableReads))
	return err
}

// get returns the value of a key, or "" if there is none.
func (s store) get(ctx context.Context, key string) (string, error) {
	found, err := s.etcd.Get(ctx, key)
	if err != nil || len(found.Kvs) == 0 {
		return "", err
	}
	return string(found.Kvs[0].Value), nil
}

// number returns 0 for a missing value.
func number(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

func add(tx transaction, key string, amount int) {
	tx.Put(key, strconv.Itoa(number(tx.Get(key))+amount))
}

func newID() string {
	id := make([]byte, 12)
	rand.Read(id)
	return hex.EncodeToString(id)
}
