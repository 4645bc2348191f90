package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

func sendReceipts(ctx context.Context, db *pgxpool.Pool) error {
	for ; ; time.Sleep(200 * time.Millisecond) {
		if err := sendReceipt(ctx, db); err != nil && !errors.Is(err, pgx.ErrNoRows) {
			log.Print(err)
		}
	}
}

// sendReceipt does not lock its row, so two workers can mail the same receipt. The repair is an idempotency key,
// which also holds if a worker dies after the mail.
func sendReceipt(ctx context.Context, db *pgxpool.Pool) error {
	var id, amount int
	if err := db.QueryRow(ctx, `SELECT id, amount FROM debits WHERE NOT mailed LIMIT 1`).Scan(&id, &amount); err != nil {
		return err
	}
	mail, err := http.NewRequestWithContext(ctx, http.MethodPost, os.Getenv("MAIL_URL")+"/mails", strings.NewReader(fmt.Sprintf(`{"amount": %d}`, amount)))
	if err != nil {
		return err
	}
	if repaired {
		mail.Header.Set("Idempotency-Key", fmt.Sprint("receipt-", id))
	}
	answer, err := http.DefaultClient.Do(mail)
	if err != nil {
		return err
	}
	if answer.Body.Close(); answer.StatusCode != http.StatusOK {
		return errors.New("the mail service answers " + answer.Status)
	}
	_, err = db.Exec(ctx, `UPDATE debits SET mailed = true WHERE id = $1`, id)
	return err
}
