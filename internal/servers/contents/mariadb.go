package contents

import (
	"context"
	"database/sql"
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/go-sql-driver/mysql"
)

// mariaDB is all databases of a MariaDB or MySQL server. The text of a row has its values in hexadecimal, with
// commas between them, and a dash for NULL.
type mariaDB struct {
	db       *sql.DB
	tables   []*watched // the log has their indexes
	triggers int        // how many tables have got some
	missed   []version  // what a check has found, for the next drain

	statements    int64    // how many have changed a definition; see altered
	sequenceNames []string // quoted
}

// either returns SQL that MariaDB reads as one text, and MySQL as another.
func either(mariaDB, mySQL string) string { return "/*M! " + mariaDB + " */ /*!80000 " + mySQL + " */" }

// isStored is the condition on a column that the server does not compute.
const isStored = `coalesce(generation_expression, '') = ''`

// sqlMode is that of lockcheck's sessions.
const sqlMode = "'NO_AUTO_VALUE_ON_ZERO'"

type column struct {
	name, kind    string
	binary, exact bool // exact is for numbers
}

// typed returns the column with the fields that follow from its kind.
func (c column) typed() column {
	c.binary, c.exact = binaryKind.MatchString(c.kind), exactKind.MatchString(c.kind)
	return c
}

// show returns a value for people. A float keeps only the digits that tell it from its neighbours.
func (c column) show(value string) string {
	if c.kind != "float" {
		return value
	}
	number, _ := strconv.ParseFloat(value, 32) // the server has made it
	return strconv.FormatFloat(number, 'f', -1, 32)
}

func connectMariaDB(address string) (*mariaDB, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	c := mysql.NewConfig()
	c.Net, c.Addr, c.User, c.MultiStatements, c.Logger = "tcp", u.Host, u.User.Username(), true, &mysql.NopLogger{}
	c.Passwd, _ = u.User.Password()
	c.Params = map[string]string{
		"foreign_key_checks": "0", "sql_mode": sqlMode, markSetting: markValue, "time_zone": "'+00:00'",
		"lock_wait_timeout": lockTimeout, "innodb_lock_wait_timeout": lockTimeout,
		either("tx_isolation", "transaction_isolation"):                              "'READ-COMMITTED'",  // so copying a table locks none of its rows
		either("system_versioning_alter_history", "information_schema_stats_expiry"): either("KEEP", "0"), // for AUTO_INCREMENT
	}
	connector, err := mysql.NewConnector(c)
	if err != nil {
		return nil, err
	}
	return &mariaDB{db: sql.OpenDB(connector)}, nil
}

func mariaDBError(err error) error {
	const lockWaitTimeout = 1205
	if errors.Is(err, &mysql.MySQLError{Number: lockWaitTimeout}) {
		return ErrLocked
	}
	return err
}

func openMariaDB(ctx context.Context, address string) ([]store, error) {
	m, err := connectMariaDB(address)
	if err != nil {
		return nil, err
	}
	stores := []store{newLedger(m)}
	if err := m.dropLogTriggers(ctx); err != nil {
		return stores, err
	}
	return stores, m.run(ctx, `DROP DATABASE IF EXISTS lockcheck_log; CREATE DATABASE lockcheck_log;
		CREATE TABLE lockcheck_log.log (id bigint unsigned PRIMARY KEY, relation int, count int, line longblob, own bool, cascades bool) ENGINE InnoDB;
		CREATE TABLE lockcheck_log.base (relation int, count int, line longblob, KEY (relation)) ENGINE InnoDB;
		INSERT INTO lockcheck_log.base VALUES ()`)
}

func (m *mariaDB) run(ctx context.Context, statements ...string) error {
	if len(statements) == 0 {
		return nil
	}
	_, err := m.db.ExecContext(ctx, "BEGIN; "+strings.Join(statements, "; ")+"; COMMIT")
	if err == nil {
		return nil
	}
	_, failure := m.db.ExecContext(ctx, "ROLLBACK") // calls are not concurrent, so the pool has one connection
	return errors.Join(mariaDBError(err), failure)
}

// each scans each row of a query into some variables, and then calls f.
func (m *mariaDB) each(ctx context.Context, query string, into []any, f func()) error {
	return eachRow(ctx, m.db, query, into, f)
}

// querier is a pool or a transaction.
type querier interface {
	QueryContext(context.Context, string, ...any) (*sql.Rows, error)
}

func eachRow(ctx context.Context, q querier, query string, into []any, f func()) error {
	rows, err := q.QueryContext(ctx, query)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		if err := rows.Scan(into...); err != nil {
			return err
		}
		f()
	}
	return rows.Err()
}

func (m *mariaDB) texts(ctx context.Context, query string) (all []string, err error) {
	var text string
	err = m.each(ctx, query, []any{&text}, func() { all = append(all, text) })
	return all, err
}

func backquote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

var (
	binaryKind = regexp.MustCompile(`binary|blob|bit|geom|point|linestring|polygon|vector`)
	exactKind  = regexp.MustCompile(`^(?:(?:tiny|small|medium|big)?int|decimal)$`)
)

// encode returns the expression for the text of a row, whose columns have a prefix such as "OLD.".
func encode(t *table, prefix string) string {
	var values []string
	for _, c := range t.columns {
		form := "CONVERT(%s USING utf8mb4)"
		switch {
		case c.binary:
			form = "CAST(%s AS BINARY)"
		case c.kind == "float": // its own text has only six digits, but that of a double is exact
			form = "CONVERT(%s * 1e0 USING utf8mb4)"
		case c.kind == "timestamp":
			form = "CONVERT(CONVERT_TZ(%s, @@time_zone, '+00:00') USING utf8mb4)"
		}
		values = append(values, fmt.Sprintf("IFNULL(HEX("+form+"), '-')", prefix+backquote(c.name)))
	}
	return "CONCAT_WS(',', " + strings.Join(values, ", ") + ")"
}

// decode returns the row with a text.
func decode(t *table, text string) Row {
	row := Row{}
	for i, digits := range strings.Split(text, ",") {
		if value, err := hex.DecodeString(digits); err == nil {
			row[t.columns[i].name] = t.columns[i].show(string(value))
		}
	}
	return row
}

func (*mariaDB) row(v *version) Row { return decode(v.table, v.text) }

// waits does not read innodb_trx, which stays stale while somebody polls it. If as many sessions wait
// for a row as there are other statements in progress, those statements are the ones that wait.
func (m *mariaDB) waits(ctx context.Context) (all []Wait, err error) {
	rows, err := m.db.QueryContext(ctx, `
		SELECT id FROM (
			SELECT id, named, sum(NOT named) OVER () AS others FROM (
				SELECT id, coalesce(state = 'User lock' OR state LIKE 'Waiting for%lock', false) AS named
				FROM information_schema.processlist WHERE info IS NOT NULL AND id <> connection_id()) running) counted
		WHERE named OR others <= (SELECT variable_value FROM `+either("information_schema.global_status", "performance_schema.global_status")+` WHERE variable_name = 'INNODB_ROW_LOCK_CURRENT_WAITS')`)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() && err == nil {
		all = append(all, Wait{})
		err = rows.Scan(&all[len(all)-1].Session)
	}
	return all, errors.Join(err, rows.Err())
}

func (m *mariaDB) close() error { return m.db.Close() }
