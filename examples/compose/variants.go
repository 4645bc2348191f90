package main

import (
	"context"
	"sync"

	"github.com/jackc/pgx/v5"
)

// variant is a way to protect the balance.
type variant struct {
	debit  func(payment, context.Context) error
	schema string // what it adds to the tables
}

// variants are chosen by the variable VARIANT. docs/choose.md has the verdict on each.
var variants = map[string]variant{
	"":                  {debit: payment.debit},
	"lock":              {debit: payment.withLock},
	"token":             {payment.withToken, `ALTER TABLE accounts ADD IF NOT EXISTS token bigint DEFAULT 0`},
	"conditional-write": {debit: payment.withCondition},
	"row-lock":          {debit: payment.withRowLock},
	"unique-constraint": {payment.withUniqueNumber, `ALTER TABLE debits ADD IF NOT EXISTS number int; CREATE UNIQUE INDEX IF NOT EXISTS numbers ON debits (account, number)`},
	"idempotency-key":   {payment.withIdempotencyKey, `CREATE TABLE IF NOT EXISTS requests (key text PRIMARY KEY)`},
	"partitioning":      {debit: payment.inPartition},
}

// unprotected is right only while nobody else debits the account.
func (p payment) unprotected(ctx context.Context, db database) error {
	if err := p.check(ctx, db, readBalance); err != nil {
		return err
	}
	return p.book(ctx, db, subtract)
}

// withLock reads and writes under the lock, but nothing stops its write after the lease has ended.
func (p payment) withLock(ctx context.Context) error {
	return p.locked(ctx, func() error { return p.unprotected(ctx, p.db) })
}

// withToken stores its fencing token when it reads, which shuts out all older holders.
func (p payment) withToken(ctx context.Context) error {
	return p.locked(ctx, func() error {
		token, err := p.locks.Incr(ctx, "token").Result()
		if err != nil {
			return err
		}
		if err := p.check(ctx, p.db, `UPDATE accounts SET token = $2 WHERE id = $1 AND token < $2 RETURNING balance`, token); err != nil {
			return err
		}
		return p.book(ctx, p.db, subtract+` AND token = $3`, token)
	})
}

func (p payment) withCondition(ctx context.Context) error {
	return p.book(ctx, p.db, subtract+` AND balance >= $2`)
}

func (p payment) withRowLock(ctx context.Context) error {
	return pgx.BeginFunc(ctx, p.db, func(tx pgx.Tx) error {
		if err := p.check(ctx, tx, readBalance+` FOR UPDATE`); err != nil {
			return err
		}
		return p.book(ctx, tx, subtract)
	})
}

// withUniqueNumber numbers the debits of an account. Two requests that have read the same balance choose the same number.
func (p payment) withUniqueNumber(ctx context.Context) error {
	var number int
	if err := p.db.QueryRow(ctx, `SELECT count(*) + 1 FROM debits WHERE account = $1`, p.account).Scan(&number); err != nil {
		return err
	}
	if err := p.check(ctx, p.db, readBalance); err != nil {
		return err
	}
	return pgx.BeginFunc(ctx, p.db, func(tx pgx.Tx) error {
		if err := changed(tx.Exec(ctx, `INSERT INTO debits (account, amount, number) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING`, p.account, p.amount, number)); err != nil {
			return err
		}
		return changed(tx.Exec(ctx, subtract, p.account, p.amount))
	})
}

// withIdempotencyKey carries out a repeated request once. Requests with different keys still race.
func (p payment) withIdempotencyKey(ctx context.Context) error {
	return pgx.BeginFunc(ctx, p.db, func(tx pgx.Tx) error {
		if err := changed(tx.Exec(ctx, `INSERT INTO requests VALUES ($1) ON CONFLICT DO NOTHING`, p.key)); err != nil {
			return err
		}
		return p.unprotected(ctx, tx)
	})
}

var partition sync.Mutex

// inPartition relies on a router that sends all requests for an account to one copy.
func (p payment) inPartition(ctx context.Context) error {
	partition.Lock()
	defer partition.Unlock()
	return p.unprotected(ctx, p.db)
}
