package contents

import (
	"errors"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/record/schema"
)

// In MySQL, the index takes the place of the one that the foreign key needs.
func TestAnAddedIndexLeavesNothingBehind(t *testing.T) {
	eachSQL(t, func(t *testing.T, e backends.Endpoint) {
		ctx := t.Context()
		c := connect(t, e)
		c.run(t, `CREATE TABLE teams (id int PRIMARY KEY); INSERT INTO teams VALUES (1);
			CREATE TABLE members (team int, name varchar(9), FOREIGN KEY (team) REFERENCES teams (id)); INSERT INTO members VALUES (1, 'a');
			CREATE TABLE visits (id serial PRIMARY KEY, team int NOT NULL, guest int NOT NULL, FOREIGN KEY (team) REFERENCES teams (id))`)
		d := follow(t, e)
		for range 2 { // the second index has the name of the first
			drop, err := d.AddIndex(ctx, schema.Index{Table: "visits", Keys: []string{"team", "guest"}})
			must(t, err)
			must(t, drop(ctx))
			c.run(t, "INSERT INTO visits (team, guest) VALUES (1, 7), (1, 7)")
			must(t, d.Undo(ctx, everything))
		}
		for _, keys := range [][]string{{"name"}, {"team", "name"}} {
			index := schema.Index{Table: "members", Keys: keys}
			drop, err := d.AddIndex(ctx, index)
			must(t, err)
			if _, err := c("INSERT INTO members VALUES (1, 'a')"); err == nil {
				t.Error("the index has let an equal row in")
			}
			c.run(t, "INSERT INTO members VALUES (1, 'b')")
			if changes, err := d.Changes(ctx); len(changes) != 1 || err != nil {
				t.Errorf("with the index, the changes are %v, %v", changes, err)
			}
			must(t, drop(ctx))
			must(t, d.Undo(ctx, everything))

			c.run(t, "INSERT INTO members VALUES (1, 'a')")
			if got := c.run(t, "SELECT name FROM members"); got != "[a][a]" {
				t.Errorf("after the restore and an equal row, the table has %s", got)
			}
			if _, err := d.AddIndex(ctx, index); !errors.Is(err, ErrDuplicates) {
				t.Errorf("an index on equal rows gives %v", err)
			}
			must(t, d.Undo(ctx, everything))
		}
	})
}

// A trial restores the data to see whether a later request gets through. MySQL's restore may create the table anew.
func TestAnIndexCanBeDroppedAfterARestore(t *testing.T) {
	eachSQL(t, func(t *testing.T, e backends.Endpoint) {
		ctx := t.Context()
		c := connect(t, e)
		c.run(t, `CREATE TABLE members (id serial PRIMARY KEY, name varchar(9))`)
		d := follow(t, e)
		drop, err := d.AddIndex(ctx, schema.Index{Table: "members", Keys: []string{"name"}})
		must(t, err)
		c.run(t, "INSERT INTO members (name) VALUES ('a')")
		must(t, d.Undo(ctx, everything))
		must(t, drop(ctx))
		c.run(t, "INSERT INTO members (name) VALUES ('a'), ('a')")
	})
}
