//go:build e2e

package main

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"regexp"
	"strings"
	"testing"
)

// This is an ordinary end-to-end test against the service at BASE_URL. It never sends two requests at once.
func TestAnEvening(t *testing.T) {
	jar, _ := cookiejar.New(nil)
	browser, page := &http.Client{Jar: jar}, ""
	submit := func(path, form, want string) {
		t.Helper()
		answer, err := browser.Post(os.Getenv("BASE_URL")+path, "application/x-www-form-urlencoded", strings.NewReader(form))
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		if page = string(body); err != nil || !strings.Contains(page, want) {
			t.Fatalf("POST %s: want %q, got %s (%v)", path, want, page, err)
		}
	}
	// button returns the path of the first form on the page that ends in a word.
	button := func(word string) string { return regexp.MustCompile(`/\w+/\w+/` + word).FindString(page) }

	submit("/signup", "name=ada", "a credit of 0")
	submit("/vouchers", "amount=100", "Worth 100")
	submit(button("redeem"), "", "a credit of 100")
	submit("/vouchers", "amount=50", "Worth 50")
	submit("/events", "seats=8", "8 seats left")

	submit(button("tickets"), "", "a credit of 90")
	submit(button("refund"), "", "a credit of 100")

	submit(button("tickets"), "", "6 seats left")
	submit(button("check-in"), "", "a credit of 90")
	submit(button("refund"), "", "This ticket has been used.")
}
