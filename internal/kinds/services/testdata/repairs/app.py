"""Each route has a race that needs another repair. With REPAIRED=1, the routes carry out what lockcheck prints for them."""
import contextlib
import http.server
import os
import sys
import traceback

import psycopg2
import psycopg2.errors
import psycopg2.pool

REPAIRED = bool(os.environ.get("REPAIRED"))
SCHEMA = """
CREATE TABLE users (email text);
CREATE TABLE subscribers (email text);
CREATE TABLE shows (id int PRIMARY KEY); INSERT INTO shows VALUES (7);
CREATE TABLE seats (show_id int REFERENCES shows); INSERT INTO seats VALUES (7);
CREATE TABLE orders (id int PRIMARY KEY, state text); INSERT INTO orders VALUES (1, 'new');
CREATE TABLE steps (state text);
CREATE TABLE accounts (id int PRIMARY KEY, balance int); INSERT INTO accounts VALUES (1, 100);
CREATE TABLE claims (amount int);
""" + ("CREATE UNIQUE INDEX ON users (email)" if REPAIRED else "")


@contextlib.contextmanager
def session(pool):
    db = pool.getconn()
    db.autocommit = True
    cursor = db.cursor()

    def sql(text, *values):
        cursor.execute(text, values)
        return cursor.fetchone() if cursor.description else cursor.rowcount

    try:
        yield sql
    finally:
        if db.info.transaction_status != psycopg2.extensions.TRANSACTION_STATUS_IDLE:
            cursor.execute("COMMIT")
        pool.putconn(db)


def add_user(sql, email):
    try:
        sql("INSERT INTO users VALUES (%s)", email)
    except psycopg2.errors.UniqueViolation:
        if REPAIRED:
            return 409
        raise
    return 201


def signup(sql):
    return 409 if sql("SELECT 1 FROM users WHERE email = %s", "ada") else add_user(sql, "ada")


def welcome(sql):
    """An index that the trial for signup has left behind would turn this duplicate into an error."""
    return 409 if sql("SELECT email FROM users WHERE email = %s", "bob") else add_user(sql, "bob")


def subscribe(sql):
    if REPAIRED:
        sql("BEGIN")
        sql("SELECT pg_advisory_xact_lock(hashtext('subscribers:' || %s))", "ada")
    if sql("SELECT 1 FROM subscribers WHERE email = %s", "ada"):
        return 409
    sql("INSERT INTO subscribers VALUES (%s)", "ada")
    return 201


def import_list(sql):
    """This route may add equal rows, although the tests send it only once. So a unique index is no repair for subscribe."""
    sql("INSERT INTO subscribers VALUES ('eve')")
    return 201


def book(sql):
    sql("BEGIN")
    if REPAIRED:
        sql("SELECT 1 FROM shows WHERE id = %s FOR UPDATE", 7)
    if sql("SELECT count(*) FROM seats WHERE show_id = %s", 7)[0] >= 2:
        return 409
    sql("INSERT INTO seats VALUES (%s)", 7)
    return 201


def advance(sql):
    """The read has a connection of its own, so no lock can last until the write."""
    with session(readers) as read:
        (state,) = read("SELECT state FROM orders WHERE id = 1")
    following = {"new": "packed", "packed": "shipped"}.get(state)
    condition = f" AND state = '{state}'" if REPAIRED else ""
    if not following or not sql("UPDATE orders SET state = %s WHERE id = 1" + condition, following):
        return 409
    sql("INSERT INTO steps VALUES (%s)", following)
    return 200


def debit(sql):
    if REPAIRED:
        sql("BEGIN")
    (balance,) = sql("SELECT balance FROM accounts WHERE id = 1" + (" FOR UPDATE" if REPAIRED else ""))
    sql("UPDATE accounts SET balance = %s WHERE id = 1", balance - 30)
    return 200


def claim(sql):
    """A lock inside this transaction comes after its snapshot, so no repair that lockcheck can try works."""
    sql("BEGIN" if REPAIRED else "BEGIN ISOLATION LEVEL REPEATABLE READ")
    if REPAIRED:
        sql("SELECT pg_advisory_xact_lock(1)")
    if sql("SELECT count(*) FROM claims WHERE amount > 0")[0]:
        return 409
    sql("INSERT INTO claims VALUES (5)")
    return 201


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        try:
            with session(writers) as sql:
                status = globals()[self.path[1:].replace("import", "import_list")](sql)
        except psycopg2.Error:
            traceback.print_exc()
            status = 500
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()


readers, writers = (psycopg2.pool.ThreadedConnectionPool(2, 20, os.environ["DB"]) for _ in range(2))
if sys.argv[1:] == ["setup"]:
    with session(writers) as run:
        run(SCHEMA)
else:
    http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
