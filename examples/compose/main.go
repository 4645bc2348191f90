// Wallet has all programs of the example's compose file. Its argument chooses one. The service and the worker
// each have a bug, unless the variable REPAIRED is set.
package main

import (
	"cmp"
	"context"
	"io"
	"log"
	"maps"
	"net/http"
	"os"
	"slices"

	"github.com/jackc/pgx/v5/pgxpool"
)

var (
	repaired = os.Getenv("REPAIRED") != ""
	chosen   = variants[os.Getenv("VARIANT")]
)

func main() {
	programs := map[string]func(context.Context, *pgxpool.Pool) error{"serve": serve, "send-receipts": sendReceipts, "migrate": migrate, "print-mails": printMails}
	if len(os.Args) != 2 || programs[os.Args[1]] == nil {
		log.Fatal("usage: wallet serve|send-receipts|migrate|print-mails")
	}
	if chosen.debit == nil {
		log.Fatalf("VARIANT must be one of %q", slices.Sorted(maps.Keys(variants)))
	}
	ctx := context.Background()
	db, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL"))
	if err == nil {
		err = programs[os.Args[1]](ctx, db)
	}
	if err != nil {
		log.Fatal(err)
	}
}

func listen() error { return http.ListenAndServe(cmp.Or(os.Getenv("LISTEN"), ":8080"), nil) }

func migrate(ctx context.Context, db *pgxpool.Pool) error {
	_, err := db.Exec(ctx, `
		SELECT pg_advisory_xact_lock(1);
		CREATE TABLE IF NOT EXISTS accounts (id int PRIMARY KEY, balance int);
		CREATE TABLE IF NOT EXISTS debits (id serial PRIMARY KEY, account int, amount int, mailed bool DEFAULT false);
		INSERT INTO accounts VALUES (42, 100) ON CONFLICT DO NOTHING;`+chosen.schema)
	return err
}

// printMails is the mail service for development.
func printMails(context.Context, *pgxpool.Pool) error {
	http.HandleFunc("POST /mails", func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(os.Stdout, r.Body) })
	return listen()
}
