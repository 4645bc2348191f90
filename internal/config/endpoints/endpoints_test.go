package endpoints

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	_ "github.com/lockcheck/lockcheck/backends/all"
)

func TestRejoin(t *testing.T) {
	want := []string{"postgres://u:a,b@h1:1,h2:2/db", "redis://:,@h3", "http://h4?x=a,b"}
	if got := Rejoin(strings.Split(strings.Join(want, ", "), ",")); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestURLsBecomeTheServersOfABackend(t *testing.T) {
	for _, c := range []struct{ backend, urls, want string }{
		{"postgres-lease", "postgres://localhost:1,localhost:2/db", "postgres=postgres://localhost:1,localhost:2/db"},
		{"postgres-replicated-lease", "postgres://localhost:1,localhost:2/db", "postgres-1=postgres://localhost:1/db postgres-2=postgres://localhost:2/db"},
		{"pgbouncer-session-session", "postgres://localhost:1", "pgbouncer=postgres://localhost:1"},
		{"pgbouncer-session-session", "postgres://localhost:1,postgres://localhost:2", "pgbouncer=postgres://localhost:1 postgres=postgres://localhost:2"},
		{"etcd", "HTTP://localhost:1,localhost:2,localhost:3", "etcd-1=http://localhost:1 etcd-2=http://localhost:2 etcd-3=http://localhost:3"},
		{"server", "my://localhost:1,http://localhost:2", "server-1=my://localhost:1 server-2=http://localhost:2"},
		{"etcd", "https://localhost:1,http://localhost:2,http://localhost:3", "only some of the URLs ask for TLS"},
		{"etcd", "my://localhost:1", "leave out --backend"},
	} {
		b, err := backends.Find(c.backend)
		if err != nil {
			t.Fatal(err)
		}
		all, err := Find(t.Context(), Rejoin(strings.Split(c.urls, ",")), nil)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		if all, err = Name(b, all); err != nil {
			got = append(got, err.Error())
		}
		for _, e := range all {
			got = append(got, e.Name+"="+e.URL)
		}
		if text := strings.Join(got, " "); text != c.want && (err == nil || !strings.Contains(text, c.want)) {
			t.Errorf("%s on %s: %s, want %s", c.backend, c.urls, text, c.want)
		}
	}
}
