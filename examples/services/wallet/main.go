// Wallet is a small service that pays out of an account under etcd's mutex. It reads the balance before it
// has the lock, so two requests can spend the same money. With -repaired, it reads under the lock.
package main

import (
	"context"
	"crypto/rand"
	"flag"
	"log"
	"net/http"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const openingBalance = 100

type wallet struct {
	etcd     *clientv3.Client
	repaired bool
}

func main() {
	listen := flag.String("listen", "127.0.0.1:8080", "address of this service")
	endpoint := flag.String("etcd", "127.0.0.1:2379", "address of etcd")
	repaired := flag.Bool("repaired", false, "read the balance under the lock")
	flag.Parse()
	etcd, err := clientv3.NewFromURL(*endpoint)
	if err != nil {
		log.Fatal(err)
	}
	http.Handle("POST /debit/{amount}", wallet{etcd, *repaired})
	log.Fatal(http.ListenAndServe(*listen, nil))
}

func (w wallet) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	amount, err := strconv.Atoi(r.PathValue("amount"))
	if err != nil || amount <= 0 {
		http.Error(out, "the amount must be a positive number", http.StatusBadRequest)
	} else if status, err := w.debit(r.Context(), amount); err != nil {
		http.Error(out, err.Error(), http.StatusInternalServerError)
	} else {
		out.WriteHeader(status)
	}
}

func (w wallet) debit(ctx context.Context, amount int) (status int, err error) {
	balance, err := w.balance(ctx)
	if err != nil {
		return 0, err
	}
	session, err := concurrency.NewSession(w.etcd, concurrency.WithTTL(10))
	if err != nil {
		return 0, err
	}
	defer session.Close() // that frees the lock
	lock := concurrency.NewMutex(session, "lock")
	if err = lock.Lock(ctx); err == nil && w.repaired {
		balance, err = w.balance(ctx)
	}
	if err != nil || balance < amount {
		return http.StatusPaymentRequired, err
	}
	// The lease may have ended by now, so etcd checks the lock with the write.
	written, err := w.etcd.Txn(ctx).If(lock.IsOwner()).Then(
		clientv3.OpPut("balance", strconv.Itoa(balance-amount)),
		clientv3.OpPut("payouts/"+rand.Text(), strconv.Itoa(amount)),
	).Commit()
	if err != nil || !written.Succeeded {
		return http.StatusConflict, err
	}
	return http.StatusCreated, nil
}

func (w wallet) balance(ctx context.Context) (int, error) {
	stored, err := w.etcd.Get(ctx, "balance")
	if err != nil || len(stored.Kvs) == 0 {
		return openingBalance, err
	}
	return strconv.Atoi(string(stored.Kvs[0].Value))
}
