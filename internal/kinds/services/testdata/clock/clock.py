"""A scheduler that ticks once a second. VARIANT names how its copies agree on a tick."""
import os
import time

import psycopg2
import redis

kv = redis.Redis.from_url(os.environ["LOCKCHECK_URL"])
db = psycopg2.connect(os.environ["LOCKCHECK_DATA_URL"])
db.autocommit = True
q = db.cursor()


def next_tick():
    time.sleep(1 - time.time() % 1)
    return round(time.time())


def report(tick):
    q.execute("INSERT INTO reports (tick) VALUES (%s)", [tick])


def own_timer():
    time.sleep(1)
    q.execute("UPDATE accounts SET fees = fees + 5")


def released():
    tick = next_tick()
    if kv.set("lock", 1, nx=True, ex=30):
        report(tick)
        kv.delete("lock")


def key_per_tick():
    tick = next_tick()
    if kv.set(f"tick:{tick}", 1, nx=True, ex=3600):
        report(tick)


def unique():
    q.execute("WITH first AS (INSERT INTO ticks VALUES (%s) ON CONFLICT DO NOTHING RETURNING tick) INSERT INTO reports (tick) TABLE first", [next_tick()])


def due_row():
    time.sleep(0.1)
    q.execute("BEGIN")
    q.execute("SELECT due FROM schedule WHERE due <= now() FOR UPDATE SKIP LOCKED")
    if q.fetchone():
        q.execute("UPDATE accounts SET fees = fees + 5")
        q.execute("UPDATE schedule SET due = now() + '1s'")
    q.execute("COMMIT")


def advances_late():
    q.execute("SELECT pg_advisory_lock(1)")
    q.execute("SELECT extract(epoch FROM due) * 1000 FROM schedule WHERE due <= now()")
    if due := q.fetchone():
        report(due[0])
        q.execute("UPDATE schedule SET due = now() + '1s'")
    q.execute("SELECT pg_advisory_unlock(1)")
    time.sleep(0.1)


def leader():
    q.execute("SELECT pg_advisory_lock(1)")
    while True:
        unique()


def leader_on_the_side():
    side = psycopg2.connect(os.environ["LOCKCHECK_DATA_URL"])
    side.cursor().execute("SELECT pg_advisory_lock(1)")
    while True:
        report(next_tick())


def leader_for_life():
    while not kv.set("leader", 1, nx=True):
        time.sleep(0.2)
    while True:
        unique()


while True:
    globals()[os.environ["VARIANT"]]()
