"""Handlers for each kind of harm, and their repairs. The path /transfer/1/2 calls transfer("1", "2")."""
import contextlib
import http.server
import os
import sqlite3
import threading
import urllib.error
import urllib.request

import psycopg2
import redis

kv = redis.Redis.from_url(os.environ["LOCKCHECK_URL"])
idle, local = [], threading.local()


def sql(text, *values):
    """Returns the first value, or else the number of changed rows."""
    q = local.db.cursor()
    q.execute(text, values)
    return (q.fetchone() or [None])[0] if q.description else q.rowcount


@contextlib.contextmanager
def transaction():
    sql("BEGIN")
    try:
        yield
    except Exception:
        sql("ROLLBACK")
        raise
    sql("COMMIT")


def charge(key=None):
    call = urllib.request.Request(os.environ["API_URL"] + "/charges", b"amount=70", {"Idempotency-Key": key} if key else {})
    urllib.request.urlopen(call, timeout=3).close()


def transfer(source, target):
    """Opposite transfers lock their rows in opposite orders."""
    with transaction():
        sql("UPDATE accounts SET balance = balance - 10 WHERE id = %s", source)
        sql("UPDATE accounts SET balance = balance + 10 WHERE id = %s", target)
    return 201


def sign_up(reaction="raise"):
    if sql("SELECT count(*) FROM users"):
        return 409
    try:
        sql("INSERT INTO users VALUES ('ada')")
    except psycopg2.IntegrityError:
        if reaction == "crash":
            print("cannot go on", flush=True)
            os._exit(3)
        if reaction == "raise":
            raise
        return {"close": None, "later": 503, "own": 599}[reaction]
    return 201


def busy():
    """Answers with 500 when it is refused the lock."""
    with transaction():
        sql("SELECT id FROM accounts WHERE id = 1 FOR UPDATE NOWAIT")
        return debit()


def sign_up_with_bonus():
    """The race ends in an error, and only a lost answer does damage."""
    with transaction():
        if (status := sign_up()) == 201:
            charge()
    return status


def pay(key=None):
    with transaction():
        if sql("SELECT status FROM orders FOR UPDATE") == "paid":
            return 409
        charge(key)
        sql("UPDATE orders SET status = 'paid'")
    return 201


def pay_or(reaction):
    """Takes the 409 for a call in progress as a failure. It charges again with a new key, or gives the order up."""
    with transaction():
        if sql("SELECT status FROM orders FOR UPDATE") != "open":
            return 409
        try:
            charge("order-1")
        except urllib.error.HTTPError as e:
            if e.code != 409:
                raise
            if reaction == "give_up":
                sql("UPDATE orders SET status = 'failed'")
                return 402
            charge("order-1-again")
        sql("UPDATE orders SET status = 'paid'")
    return 201


def buy(key):
    """Each purchase has a key of its own, which a retry repeats."""
    charge(key)
    return 201 if sql("INSERT INTO users VALUES (%s) ON CONFLICT DO NOTHING", key) else 409


def half_transfer():
    if not sql("UPDATE accounts SET balance = balance - 70 WHERE id = 1 AND balance >= 70"):
        return 402
    sql("UPDATE accounts SET balance = balance + 70 WHERE id = 2")
    return 201


def transfer_in_files():
    """Only an invariant sees its data."""
    folder = os.environ["LOCKCHECK_DIR"]
    try:
        os.mkdir(folder + "/debited")
    except FileExistsError:
        return 402
    kv.delete("cache")
    os.mkdir(folder + "/credited")
    return 201


def keeps_lock(after):
    """One branch forgets to unlock, and the pooled connection keeps the lock."""
    if not sql("SELECT pg_try_advisory_lock(1)"):
        return 409
    try:
        charge("order-1")
        sql("UPDATE orders SET status = 'paid'")
    except {"error": urllib.error.HTTPError, "timeout": TimeoutError}[after]:
        return 502
    except Exception:
        sql("SELECT pg_advisory_unlock(1)")
        raise
    sql("SELECT pg_advisory_unlock(1)")
    return 200


def webhook():
    if kv.set("seen:7", 1, nx=True, ex=86400):
        sql("UPDATE accounts SET balance = balance + 70 WHERE id = 2")
    return 200


def claim(lease=None):
    """Marks the order as in progress. Without a lease, nothing takes that back."""
    free = "status = 'open' OR status = 'paying' AND claimed_until < now()"
    if not sql("UPDATE orders SET status = 'paying', claimed_until = now() + %s::interval WHERE " + free, lease):
        return 410 if sql("SELECT status FROM orders") == "paid" else 409
    charge("order-1")
    sql("UPDATE orders SET status = 'paid', claimed_until = NULL")
    return 201


def visit():
    if not sql("SELECT count(*) FROM prefs"):
        sql("INSERT INTO prefs DEFAULT VALUES")
    return 200


def debit():
    if sql("SELECT balance FROM accounts WHERE id = 1") < 70:
        return 402
    sql("UPDATE accounts SET balance = balance - 70 WHERE id = 1")
    return 200


def accept():
    if sql("SELECT status FROM invitations") != "pending":
        return 400
    sql("UPDATE invitations SET status = 'accepted'")
    sql("INSERT INTO members DEFAULT VALUES")
    return 200


def visit_and_debit():
    visit()
    return debit()


def cancel(refund="0"):
    if not sql("SELECT count(*) FROM orders"):
        return 404
    sql("WITH gone AS (DELETE FROM orders) UPDATE accounts SET balance = balance + %s WHERE id = 1", int(refund))
    return 204


def in_sqlite():
    with contextlib.closing(sqlite3.connect(os.environ["LOCKCHECK_DIR"] + "/stock.db", 60)) as db:
        db.executescript("CREATE TABLE IF NOT EXISTS stock (units); INSERT INTO stock VALUES (5)")
    kv.rpush("reindex", 1)
    return 200


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        name, *args = self.path.split("/")[1:]
        try:
            local.db = idle.pop()
        except IndexError:
            local.db = psycopg2.connect(os.environ["LOCKCHECK_DATA_URL"])
            local.db.autocommit = True
        try:
            status = globals()[name](*args)
        except (psycopg2.Error, redis.RedisError, OSError) as e:
            print(repr(e), flush=True)
            status = 500
        if not local.db.closed:
            idle.append(local.db)
        if status:
            self.send_response(status)
            if status == 503:
                self.send_header("Retry-After", "1")
            self.end_headers()

    do_DELETE = do_POST


http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
