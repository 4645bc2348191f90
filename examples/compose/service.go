package main

import (
	"context"
	"crypto/rand"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/redis/go-redis/v9"
)

const unlock = `if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0`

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
		} else if status, err := debit(r.Context(), db, locks, r.PathValue("id"), amount); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		} else {
			w.WriteHeader(status)
		}
	})
	return listen()
}

// debit checks the balance before it has the lock, so two requests can spend the same money. The repair
// checks the balance in the UPDATE itself, so it is safe even after the lease has ended.
func debit(ctx context.Context, db *pgxpool.Pool, locks *redis.Client, account string, amount int) (status int, _ error) {
	var balance int
	if err := db.QueryRow(ctx, `SELECT balance FROM accounts WHERE id = $1`, account).Scan(&balance); err != nil || balance < amount {
		return http.StatusPaymentRequired, err
	}
	key, owner := "lock:account:"+account, rand.Text()
	if granted, err := locks.SetNX(ctx, key, owner, 10*time.Second).Result(); !granted {
		return http.StatusConflict, err
	}
	defer locks.Eval(context.WithoutCancel(ctx), unlock, []string{key}, owner)
	tx, err := db.Begin(ctx)
	if err != nil {
		return 0, err
	}
	defer tx.Rollback(ctx)
	update := `UPDATE accounts SET balance = balance - $2 WHERE id = $1`
	if repaired {
		update += ` AND balance >= $2`
	}
	if updated, err := tx.Exec(ctx, update, account, amount); updated.RowsAffected() == 0 {
		return http.StatusPaymentRequired, err
	}
	if _, err := tx.Exec(ctx, `INSERT INTO debits (account, amount) VALUES ($1, $2)`, account, amount); err != nil {
		return 0, err
	}
	return http.StatusCreated, tx.Commit(ctx)
}
