package contents

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// batches cuts a list into the parts for one statement each. The few rows of a usual change get one each, since
// the server may scan a small table for several, and would then wait for the locks on other rows.
func batches(items []string) (all [][]string) {
	const few, mostItems, mostBytes = 50, 1000, 1 << 20
	if len(items) <= few {
		return slices.Collect(slices.Chunk(items, 1))
	}
	for len(items) > 0 {
		n := 1
		for size := len(items[0]); n < min(len(items), mostItems) && size+len(items[n]) < mostBytes; n++ {
			size += len(items[n])
		}
		all, items = append(all, items[:n]), items[n:]
	}
	return all
}

// literals returns the values in the text of a row.
func literals(t *table, text string) []string {
	all := strings.Split(text, ",")
	for i, digits := range all {
		switch c := t.columns[i]; {
		case digits == "-":
			all[i] = "NULL"
		case c.binary:
			all[i] = "x'" + digits + "'"
		case c.exact: // as a string, it would be compared as a float
			number, _ := hex.DecodeString(digits)
			all[i] = string(number)
		default:
			all[i] = "_utf8mb4 x'" + digits + "'"
		}
	}
	return all
}

func (m *mariaDB) replace(ctx context.Context, edits []*edit) error {
	scanned := slices.DeleteFunc(slices.Clone(edits), func(e *edit) bool { return e.table.unique || len(e.remove) == 0 })
	if len(scanned) > 0 {
		// An edit scans a table without a key more than once. At READ COMMITTED, MySQL unlocks deleted rows between
		// the scans. A timer can then lock them and wait for a row that we hold, so our next scan deadlocks.
		// MariaDB has no such deadlock. The setting reaches the transaction, because the pool has one connection.
		if _, err := m.db.ExecContext(ctx, "SET TRANSACTION ISOLATION LEVEL "+either("READ COMMITTED", "REPEATABLE READ")); err != nil {
			return err
		}
	}
	tx, err := m.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	abort := func(e *edit, err error) error {
		return errors.Join(fmt.Errorf("the table %s: %w", e.table.name, mariaDBError(err)), tx.Rollback())
	}
	// The tables are locked before editCaughtUp first reads the log. At REPEATABLE READ, that read takes the
	// snapshot for all later reads, which would miss a timer's write to a table that is not locked yet.
	for _, e := range scanned {
		if _, err := tx.ExecContext(ctx, "SELECT count(*) FROM "+e.table.quoted+" USE INDEX () FOR UPDATE"); err != nil {
			return abort(e, err)
		}
	}
	for _, e := range edits {
		err := editTable(ctx, tx, e)
		if errors.Is(err, errMoved) {
			err = m.editCaughtUp(ctx, tx, e)
		}
		if err != nil {
			return abort(e, err)
		}
	}
	return tx.Commit()
}

// editCaughtUp applies an edit to a table that a timer has changed since the last drain. It undoes the
// timer's changes too. The transaction must have locked all rows of the table.
func (m *mariaDB) editCaughtUp(ctx context.Context, tx *sql.Tx, e *edit) error {
	var text string
	var count int
	log, relation := map[string]int{}, slices.IndexFunc(m.tables, func(w *watched) bool { return &w.table == e.table })
	if err := eachRow(ctx, tx, fmt.Sprint("SELECT line, count FROM lockcheck_log.log WHERE relation = ", relation), []any{&text, &count}, func() { log[text] += count }); err != nil {
		return err
	}
	e.catchUp(log)
	return editTable(ctx, tx, e)
}

func editTable(ctx context.Context, tx *sql.Tx, e *edit) (err error) {
	t, add := e.table, slices.Clone(e.add)
	var conditions, statements []string
	if t.unique {
		conditions = byKey(t, slices.Concat(e.remove, e.add))
	} else {
		var surplus []string
		conditions, surplus, err = byText(ctx, tx, t, e.remove)
		add = append(add, surplus...)
	}
	for _, condition := range conditions {
		statements = append(statements, "DELETE FROM "+t.quoted+" WHERE "+condition)
	}
	for i, text := range add {
		add[i] = "(" + strings.Join(literals(t, text), ",") + ")"
	}
	for _, rows := range batches(add) {
		statements = append(statements, fmt.Sprintf("INSERT INTO %s (%s) VALUES %s", t.quoted, t.list, strings.Join(rows, ",")))
	}
	for _, statement := range statements {
		if err == nil {
			_, err = tx.ExecContext(ctx, statement)
		}
	}
	return err
}

// byKey returns conditions that together find the rows with the keys of some texts.
func byKey(t *table, texts []string) (conditions []string) {
	var keys []string
	for _, text := range texts {
		var equal []string
		for i, literal := range literals(t, text) {
			if name := t.columns[i].name; slices.Contains(t.key, name) {
				equal = append(equal, backquote(name)+" = "+literal)
			}
		}
		keys = append(keys, strings.Join(equal, " AND "))
	}
	slices.Sort(keys)
	for _, some := range batches(slices.Compact(keys)) {
		conditions = append(conditions, strings.Join(some, " OR "))
	}
	return conditions
}

// byText returns conditions that together find the rows with some texts. They also find the equal rows that are to stay: the surplus.
func byText(ctx context.Context, tx *sql.Tx, t *table, texts []string) (conditions, surplus []string, _ error) {
	const perScan = 100_000 // their digests fit into the smallest usual max_allowed_packet
	wanted := map[string]int{}
	for _, text := range texts {
		wanted[text]++
	}
	for some := range slices.Chunk(slices.Collect(maps.Keys(wanted)), perScan) {
		for i, text := range some {
			some[i] = fmt.Sprintf("'%x'", sha256.Sum224([]byte(text)))
		}
		condition := "SHA2(" + encode(t, "") + ", 224) IN (" + strings.Join(some, ",") + ")"
		var text string
		if err := eachRow(ctx, tx, "SELECT "+encode(t, "")+" FROM "+t.quoted+" WHERE "+condition+" FOR UPDATE", []any{&text}, func() {
			if wanted[text]--; wanted[text] < 0 {
				surplus = append(surplus, text)
			}
		}); err != nil {
			return nil, nil, err
		}
		conditions = append(conditions, condition)
	}
	if len(texts) > 0 && slices.Max(slices.Collect(maps.Values(wanted))) > 0 {
		return nil, nil, errMoved
	}
	return conditions, surplus, nil
}
