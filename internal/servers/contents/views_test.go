package contents

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/record/schema"
)

func wantSources(t *testing.T, e backends.Endpoint, wanted map[string][]string) {
	t.Helper()
	views, err := follow(t, e).Views(t.Context())
	must(t, err)
	for name, want := range wanted {
		if got := views.Behind([]string{name}); !slices.Equal(got, want) {
			t.Errorf("%s reads %q, want %q", name, got, want)
		}
	}
}

func TestViewsNameTheirTables(t *testing.T) {
	eachSQL(t, func(t *testing.T, e backends.Endpoint) {
		c := connect(t, e)
		c.run(t, `CREATE TABLE a (id int); CREATE TABLE b (id int); CREATE TABLE c (id int)`)
		c.run(t, `CREATE VIEW joined AS SELECT a.id FROM a JOIN b ON a.id = b.id WHERE NOT (a.id IN (1, 2))`)
		c.run(t, `CREATE VIEW nested AS SELECT count(*) AS n, (SELECT max(id) FROM c) AS m FROM joined`)
		c.run(t, `CREATE FUNCTION twice(n int) RETURNS int `+deterministic(e)+` RETURN 2 * n`)
		c.run(t, `CREATE VIEW computed AS SELECT twice(id) AS n FROM a`)
		wanted := map[string][]string{"a": nil, "joined": {"a", "b"}, "nested": {"a", "b", "c", "joined"}, "computed": {schema.AnyTable, "a"}}
		if strings.HasPrefix(e.URL, "postgres") {
			c.run(t, `CREATE TABLE parts (n int) PARTITION BY RANGE (n); CREATE TABLE part PARTITION OF parts DEFAULT; CREATE TABLE heir () INHERITS (c)`)
			wanted["part"] = []string{"parts"}
			wanted["c"] = []string{"heir"}
			wanted["nested"] = []string{"a", "b", "c", "heir", "joined"}
		}
		wantSources(t, e, wanted)
	})
}

// deterministic returns the word that MySQL requires of a function while it keeps a binary log.
func deterministic(e backends.Endpoint) string {
	if strings.HasPrefix(e.URL, "postgres") {
		return ""
	}
	return "DETERMINISTIC"
}
