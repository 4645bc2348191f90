package secret

import "testing"

func TestHideInCode(t *testing.T) {
	for line, want := range map[string]string{
		`q("SELECT 1 FROM users WHERE name = %s AND password <> %s", name, "hunter2")`: `q("SELECT 1 FROM users WHERE name = %s AND password <> %s", name, "xxxxx")`,
		`add("users", "Tr0ub4dor-and-3", "postgres://ada:tiger@db/shop")`:              `add("users", "xxxxx", "postgres://ada:xxxxx@db/shop")`,
		`fetch(base + "/send?key=AbCdEf012345&page=2")`:                                `fetch(base + "/send?key=xxxxx&page=2")`,
		`q("UPDATE orders SET status = $1 WHERE id = $2", "paid", Sha256Digest(id))`:   "",
		`app.post("/api/v1/accounts/debit", "Content-Type")`:                           "",
	} {
		if got := HideInCode(line); got != want && (want != "" || got != line) {
			t.Errorf("%s\ngot  %s\nwant %s", line, got, want)
		}
	}
}
