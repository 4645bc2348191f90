"""Handlers with one flaw each, and correct ones that invite a false alarm. The path names the handler."""
import contextlib
import http.server
import json
import os
import signal
import threading
import time
import urllib.request
import uuid

import psycopg2
import redis

kv = redis.Redis.from_url(os.environ["REDIS_URL"])
mutex, cache, idle, local = threading.Lock(), {}, [], threading.local()


def connect():
    db = psycopg2.connect(os.environ["DATABASE_URL"])
    db.autocommit = True
    return db


def sql(text, *values, db=None):
    q = (db or local.db).cursor()
    q.execute(text, values)
    return (q.fetchone() or [None])[0] if q.description else q.rowcount


def sell():
    stock = sql("SELECT stock FROM items")
    if not stock:
        return 410
    sql("WITH sold AS (INSERT INTO orders (item) VALUES (1)) UPDATE items SET stock = %s", stock - 1)
    return 201


def restock():
    sql("UPDATE items SET stock = stock + 1")
    return 200


def process_lock():
    with mutex:
        return sell()


def row_lock():
    sql("BEGIN")
    status = autocommit()
    sql("COMMIT")
    return status


def autocommit():
    sql("SELECT id FROM items FOR UPDATE")
    return sell()


def locked():
    with kv.lock("lock", 30, 0.01):
        return sell()


def not_atomic():
    if kv.get("lock"):
        return 409
    kv.set("lock", 1, ex=30)
    status = sell()
    kv.delete("lock")
    return status


def foreign_release():
    try:
        return sell() if kv.set("lock", 1, nx=True, ex=30) else 409
    finally:
        kv.delete("lock")


def gives_up():
    lock = kv.lock("lock", 30, 0.01, blocking_timeout=0.5)
    got = lock.acquire()
    status = sell()
    if got:
        lock.release()
    return status


def no_expiry():
    if not kv.setnx("lock", 1):
        return 409
    status = sell()
    kv.delete("lock")
    return status


def early_return():
    if not kv.set("lock", 1, nx=True, ex=60):
        return 409
    if sell() != 201:
        return 410
    kv.delete("lock")
    return 201


def never_released():
    return sell() if kv.set("lock", 1, nx=True, ex=3) else 409


def row_lease():
    me = uuid.uuid4().hex
    if not sql("UPDATE leases SET owner = %s, until = now() + '2 s' WHERE until < now()", me):
        return 409
    status = sell()
    sql("UPDATE leases SET until = now() WHERE owner = %s", me)
    return status


def second_connection():
    with contextlib.closing(connect()) as db:
        sql("SELECT pg_advisory_lock(1)", db=db)
        return sell()


def pooled_lock():
    """Its connection, which has the lock, is back in the pool while it asks for a rate."""
    if not sql("SELECT pg_try_advisory_lock(1)"):
        return 409
    sold = sql("SELECT count(*) FROM orders")
    idle.append(local.db)
    urllib.request.urlopen(os.environ["API_URL"] + "/rates").close()
    with contextlib.suppress(ValueError):  # to go on with another connection would be a second flaw
        idle.remove(local.db)
    if not sold:
        sql("INSERT INTO orders (item) VALUES (1)")
    sql("SELECT pg_advisory_unlock(1)")
    return 410 if sold else 201


def slow_commit():
    """A waiter would have time to get in before the commit, wherever this request was held back."""
    sql("BEGIN")
    status = locked()
    time.sleep(0.05)
    sql("COMMIT")
    return status


def short_lease():
    if not kv.set("lock", 1, nx=True, px=150):
        return 409
    time.sleep(0.25)
    status = sell()
    kv.delete("lock")
    return status


def shared_lock():
    sql("SELECT pg_advisory_lock_shared(1)")
    status = sell()
    sql("SELECT pg_advisory_unlock_shared(1)")
    return status


def missing_row():
    sql("BEGIN")
    order = sql("SELECT id FROM orders WHERE item = 1 FOR UPDATE")
    if not order:
        sql("INSERT INTO orders (item) VALUES (1)")
    sql("COMMIT")
    return 409 if order else 201


def early_write():
    sql("INSERT INTO orders (item) VALUES (1)")
    if not kv.set("lock", 1, nx=True, ex=30):
        return 409
    restock()
    kv.delete("lock")
    return 201


def shared_basket():
    cache["basket"] = [1]
    with kv.lock("lock", 30, 0.01):
        while cache["basket"]:
            sql("INSERT INTO orders (item) VALUES (%s)", cache["basket"].pop())
    return 201


def transfer(first="lock:here", second="lock:there"):
    with kv.lock(first, sleep=0.05), kv.lock(second, sleep=0.05):
        return restock()


def transfer_back():
    return transfer("lock:there", "lock:here")


def outbox():
    """The poller sends its mail. Only a refusal writes a time."""
    if not sql("UPDATE items SET stock = 0 WHERE stock = 1"):
        sql("INSERT INTO audit_log VALUES (%s)", time.ctime())
        return 410
    kv.rpush("outbox", "receipt")
    return 201


def one_statement():
    return 201 if sql("INSERT INTO orders (item) SELECT 1 WHERE NOT EXISTS (SELECT FROM orders)") else 409


def locked_statement():
    with kv.lock("lock", 2, 0.01):
        return one_statement()


def locked_insert():
    with kv.lock("lock", 2, 0.01):
        return missing_row()


def pay(key=None):
    sql("BEGIN")
    status = charge(key)
    sql("COMMIT" if status == 201 else "ROLLBACK")
    return status


def charge(key):
    if not sql("UPDATE items SET stock = 0 WHERE stock = 1"):
        return 410
    call = urllib.request.Request(os.environ["API_URL"] + "/charges", b"amount=5", {"Idempotency-Key": key} if key else {})
    for _ in range(2):
        with contextlib.suppress(OSError), urllib.request.urlopen(call) as answer:
            sql("INSERT INTO orders (item, details) VALUES (1, %s)", answer.read().decode())
            return 201
    return 502


def pay_with_key():
    return pay("order-1")


def audited():
    if not kv.set("lock", 1, nx=True, ex=30):
        sql("INSERT INTO audit_log VALUES ('busy')")
        return 409
    restock()
    kv.delete("lock")
    return 200


def noisy():
    """Has generated ids, a claim with a token, a cache, and a write after its answer."""
    token, number = sql("UPDATE items SET fence = fence + 1 RETURNING fence"), kv.incr("next-order")
    stock = sql("SELECT stock FROM items")
    sql("BEGIN")
    if not sql("UPDATE items SET stock = %s WHERE fence = %s", stock + 1, token):
        sql("ROLLBACK")
        return 409
    details = json.dumps({"number": number, "at": int(time.time()), "by": os.getpid(), "price": 5})
    sql("INSERT INTO lines VALUES (%s)", sql("INSERT INTO orders (item, details) VALUES (1, %s) RETURNING id", details))
    sql("COMMIT")
    kv.set(f"cache:{uuid.uuid4()}", details, ex=600)
    threading.Timer(0.01, kv.rpush, ["mails", details]).start()
    return 201


def cached():
    cache["stock"] = cache.get("stock", 1) + 1
    sql("UPDATE items SET stock = %s", cache["stock"])
    return 200


def remembers():
    if cache:
        return 409
    cache["sold"] = True
    return sell()


def reads():
    sql("SELECT stock FROM items")
    return 200


def direct():
    with open(os.environ["LOCKCHECK_DIR"] + "/url") as url, contextlib.closing(redis.Redis.from_url(url.read())) as own:
        own.incrby("sold", 2)
    return 200


def poll():
    while True:
        kv.set("heartbeat", time.time())
        if kv.lpop("outbox"):
            urllib.request.urlopen(os.environ["API_URL"] + "/mails", b"receipt").close()
        time.sleep(0.1)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        try:
            local.db = idle.pop()
        except IndexError:
            local.db = connect()
        try:
            self.send_response(globals()[self.path[1:]]())
            idle.append(local.db)
        except (psycopg2.Error, redis.RedisError, KeyError):
            local.db.close()
            self.send_response(500)
        self.end_headers()


if os.environ.get("RELEASE_ON_SIGTERM"):
    signal.signal(signal.SIGTERM, lambda *_: kv.delete("lock"))
if os.environ.get("POLL"):
    threading.Thread(target=poll, daemon=True).start()
http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
