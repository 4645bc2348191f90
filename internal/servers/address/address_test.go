package address

import (
	"fmt"
	"strings"
	"testing"
)

func TestURLsLeadWhereClientsConnect(t *testing.T) {
	t.Setenv("PGHOST", "")
	t.Setenv("PGPORT", "")
	for _, c := range []struct {
		url, targets, routed string // routed has the hosts p:0, p:1 and so on
		local, tls           bool
	}{
		{"redis://localhost", "localhost:6379", "redis://p:0", true, false},
		{"REDISS://u:a%2Fb,c@LOCALHOST:1/2", "LOCALHOST:1", "rediss://u:a%2Fb,c@p:0/2", true, true},
		{"redis://:a@b@[::1]", "[::1]:6379", "redis://:a@b@p:0", true, false},
		{"redis://127.0.0.1:1?addr=192.0.2.1:2&master_name=m", "127.0.0.1:1 192.0.2.1:2", "redis://p:0?master_name=m&addr=p:1", false, false},
		{"postgres://u@127.0.0.1/db", "127.0.0.1:5432", "postgres://u@p:0/db", true, false},
		{"postgresql://u@127.0.0.1:1,127.0.0.2/db?sslmode=verify-full", "127.0.0.1:1 127.0.0.2:5432", "postgresql://u@p:0,p:1/db?sslmode=verify-full", true, true},
		{"postgres://127.0.0.1/db?host=db.invalid&port=7&sslmode=prefer", "db.invalid:7", "postgres://p:0/db?sslmode=prefer", false, false},
		{"postgres://db.invalid/db?%68ost=127.0.0.1", "127.0.0.1:5432", "postgres://p:0/db", true, false},
		{"postgres://localhost/db?hostaddr=192.0.2.1", "192.0.2.1:5432", "postgres://p:0/db", false, false},
		{"postgres:///db?host=/run/pg", "/run/pg/.s.PGSQL.5432", "postgres://p:0/db", true, false},
		{"postgres://%2Frun%2Fpg:7/db", "/run/pg/.s.PGSQL.7", "postgres://p:0/db", true, false},
		{"mysql://u:p@127.0.0.1/db?ssl-mode=REQUIRED", "127.0.0.1:3306", "mysql://u:p@p:0/db?ssl-mode=REQUIRED", true, true},
		{"nats://TOKEN@localhost.invalid", "localhost.invalid:4222", "nats://TOKEN@p:0", false, false},
		{"my+lock://127.0.0.1:9/a?host=x#b", "127.0.0.1:9", "my+lock://p:0/a?host=x#b", true, false},
	} {
		u, err := Parse(c.url)
		if err != nil {
			t.Errorf("%s: %v", c.url, err)
			continue
		}
		var targets, proxies []string
		for i, h := range u.Hosts {
			targets, proxies = append(targets, h.Target()), append(proxies, fmt.Sprint("p:", i))
		}
		if got := strings.Join(targets, " "); got != c.targets || u.With(proxies...) != c.routed || u.IsLocal() != c.local || u.AsksForTLS() != c.tls {
			t.Errorf("%s leads to %s, is routed as %s, local %v, TLS %v", c.url, got, u.With(proxies...), u.IsLocal(), u.AsksForTLS())
		}
	}
}

func TestPostgresVariablesStandInForMissingParts(t *testing.T) {
	t.Setenv("PGHOST", "db.invalid")
	t.Setenv("PGPORT", "7")
	for url, want := range map[string]string{"postgres:///db": "db.invalid:7", "postgres://localhost": "localhost:7", "postgres://localhost:1": "localhost:1"} {
		if u, err := Parse(url); err != nil || u.Hosts[0].Target() != want {
			t.Errorf("%s: %v, %v; want %s", url, u, err, want)
		}
	}
}

func TestErrorsSayWhatToDoAndKeepSecrets(t *testing.T) {
	for url, want := range map[string]string{
		"127.0.0.1:6379":              "want a URL",
		"mongodb+srv://u:s3cret@host": "write each host as HOST:PORT",
		"redis://u:s3cret/x@host":     "%2F",
		"redis://u:s3cret?x@host":     "%3F",
		"redis://u:s3cret%@host":      "%25",
		"redis://u:s3cret@a b:1":      "names or IP addresses",
		"redis://":                    "names no host",
		"postgres://a,b?port=1,2,3":   "different numbers",
	} {
		if _, err := Parse(url); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: %v, want %q", url, err, want)
		}
	}
}
