package main

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/redis/go-redis/v9"
)

const (
	readBalance = `SELECT balance FROM accounts WHERE id = $1`
	subtract    = `UPDATE accounts SET balance = balance - $2 WHERE id = $1`
	unlock      = `if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0`
)

var (
	errBalance  = errors.New("the balance is too low")
	errConflict = errors.New("another request came first")
)

// database is a pool or a transaction.
type database interface {
	Begin(context.Context) (pgx.Tx, error)
	QueryRow(context.Context, string, ...any) pgx.Row
}

// payment is one request.
type payment struct {
	db           database
	locks        *redis.Client
	account, key string
	amount       int
}

// debit checks the balance before it has the lock, so two requests can spend the same money. The repair
// checks the balance in the UPDATE itself, so it is safe even after the lease has ended.
func (p payment) debit(ctx context.Context) error {
	if err := p.check(ctx, p.db, readBalance); err != nil {
		return err
	}
	return p.locked(ctx, func() error {
		if repaired {
			return p.withCondition(ctx)
		}
		return p.book(ctx, p.db, subtract)
	})
}

// check returns an error unless a query finds a balance that covers the amount. $1 is the account.
func (p payment) check(ctx context.Context, db database, query string, more ...any) error {
	var balance int
	err := db.QueryRow(ctx, query, append([]any{p.account}, more...)...).Scan(&balance)
	if err == nil && balance < p.amount {
		return errBalance
	}
	return err
}

// locked does some work under the account's lock on Redis.
func (p payment) locked(ctx context.Context, work func() error) error {
	key, owner := "lock:account:"+p.account, rand.Text()
	if granted, err := p.locks.SetNX(ctx, key, owner, 10*time.Second).Result(); err != nil {
		return err
	} else if !granted {
		return errConflict
	}
	defer p.locks.Eval(context.WithoutCancel(ctx), unlock, []string{key}, owner)
	return work()
}

// book updates the balance and records the debit, in one transaction. $1 is the account, and $2 the amount.
func (p payment) book(ctx context.Context, db database, update string, more ...any) error {
	return pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
		if err := changed(tx.Exec(ctx, update, append([]any{p.account, p.amount}, more...)...)); err != nil {
			return err
		}
		return changed(tx.Exec(ctx, `INSERT INTO debits (account, amount) VALUES ($1, $2)`, p.account, p.amount))
	})
}

// changed returns an error unless a statement has changed a row.
func changed(result pgconn.CommandTag, err error) error {
	if err == nil && result.RowsAffected() == 0 {
		return errConflict
	}
	return err
}

func serve(_ context.Context, db *pgxpool.Pool) error {
	options, err := redis.ParseURL(os.Getenv("REDIS_URL"))
	if err != nil {
		return err
	}
	locks := redis.NewClient(options)
	http.HandleFunc("POST /accounts/{id}/debit/{amount}", func(w http.ResponseWriter, r *http.Request) {
		amount, err := strconv.Atoi(r.PathValue("amount"))
		if err != nil || amount <= 0 {
			http.Error(w, "the amount must be a positive number", http.StatusBadRequest)
			return
		}
		switch err := chosen.debit(payment{db, locks, r.PathValue("id"), r.FormValue("key"), amount}, r.Context()); {
		case err == nil:
			w.WriteHeader(http.StatusCreated)
		case errors.Is(err, errBalance):
			w.WriteHeader(http.StatusPaymentRequired)
		case errors.Is(err, errConflict), errors.Is(err, pgx.ErrNoRows):
			w.WriteHeader(http.StatusConflict)
		default:
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	return listen()
}
