"""Requests that queue work for a worker or a timer. QUEUE chooses how the worker gets it, and LOCKS repairs that work."""
import itertools
import os
import socket
import sys
import time
from pathlib import Path

import redis as redis_py

QUEUE, LOCKS, TIMER = os.getenv("QUEUE", "list"), os.getenv("LOCKS"), os.getenv("TIMER")
HOST, PORT = os.environ["BROKER"].split(":")
kv = redis_py.Redis(HOST, PORT, decode_responses=True)
taken = itertools.count(1)
served = itertools.count(1)
HIDES, WAKES = os.getenv("HIDES"), os.getenv("WAKES")
FIRST_TICK = time.monotonic() + float(os.getenv("STARTS", "0"))
if os.getenv("LOCKCHECK_COPY") == "A":
    FIRST_TICK += float(os.getenv("LAGS", "0"))

SCHEMA = """
CREATE TABLE orders (id int PRIMARY KEY, status text); INSERT INTO orders VALUES (1, 'paid');
CREATE TABLE refunds (order_id int); CREATE TABLE shipments (order_id int);
CREATE TABLE accounts (id int PRIMARY KEY, balance int, welcomed bool); INSERT INTO accounts VALUES (1, 100, false);
CREATE TABLE meters (id int PRIMARY KEY, pending int, billed int); INSERT INTO meters VALUES (1, 0, 0);
CREATE TABLE jobs (id serial PRIMARY KEY, name text);
CREATE TABLE comments (id serial PRIMARY KEY, told bool DEFAULT false);
CREATE TABLE readers (id int PRIMARY KEY);
CREATE TABLE outbox (id serial PRIMARY KEY);
CREATE FUNCTION greet() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO outbox DEFAULT VALUES; RETURN NEW; END';
CREATE TRIGGER greet AFTER INSERT ON readers FOR EACH ROW EXECUTE FUNCTION greet()"""


def nats(command):
    connection = socket.create_connection((HOST, PORT)).makefile("rw", newline="")
    connection.write(f'CONNECT {{"verbose": false}}\r\n{command}\r\nPING\r\n')
    connection.flush()
    while connection.readline() != "PONG\r\n":
        pass
    return connection


def enqueue(name):
    if QUEUE == "table":
        sql("INSERT INTO jobs (name) VALUES (%s)", name)
    elif QUEUE == "nats":
        nats(f"PUB jobs {len(name)}\r\n{name}").close()
    else:
        kv.rpush("jobs", name)


def dawdle():
    """With DELAYS, all items but the first two take much longer."""
    if os.getenv("DELAYS") and next(taken) > 2:
        time.sleep(6 if QUEUE == "nats" else 1.5)  # the NATS item must outlast --linger, even on a busy machine


def items():
    if QUEUE == "nats":
        lines = nats("SUB jobs 1")
        for _ in (line for line in lines if line.startswith("MSG")):
            yield next(lines).strip()
    while QUEUE == "blocking":
        yield kv.blpop("jobs")[1]
    while True:
        name = one("DELETE FROM jobs WHERE id = (SELECT min(id) FROM jobs) RETURNING name") if QUEUE == "table" else kv.lpop("jobs")
        if name:
            yield name
        time.sleep(float(os.getenv("POLL", "0.2")))


def release():
    with tx():
        if not sql("UPDATE orders SET status = 'released' WHERE status = 'paid'"):
            return 409
        if QUEUE == "table":
            enqueue("ship")
    if QUEUE != "table":
        enqueue("ship")
    return 200


def release_before_commit():
    with tx():
        sql("INSERT INTO orders VALUES (2, 'released') ON CONFLICT DO NOTHING")
        enqueue("ship")
    return 200


def cancel():
    with tx():
        if not sql("UPDATE orders SET status = 'cancelled' WHERE status IN ('paid', 'released')"):
            return 409
        sql("INSERT INTO refunds VALUES (1)")
    return 200


def check_and_cancel():
    if one("SELECT status FROM orders") not in ("paid", "released"):
        return 409
    changed = one("WITH c AS (UPDATE orders SET status = 'cancelled' WHERE status <> 'cancelled' RETURNING id) INSERT INTO refunds SELECT id FROM c RETURNING 1")
    return 200 if changed else 409


def ship():
    if LOCKS == "statement":
        sql("WITH s AS (UPDATE orders SET status = 'shipped' WHERE status = 'released' RETURNING id) INSERT INTO shipments SELECT id FROM s")
        return
    with tx():
        if order := one("SELECT id FROM orders WHERE status = 'released'" + (" FOR UPDATE" if LOCKS else "")):
            sql("UPDATE orders SET status = 'shipped' WHERE id = %s", order)
            sql("INSERT INTO shipments VALUES (%s)", order)


def spend():
    if one("SELECT balance FROM accounts") < 70:
        return 409
    enqueue("debit")
    return 202


def debit():
    sql("UPDATE accounts SET balance = balance - 70" + (" WHERE balance >= 70" if LOCKS else ""))


def welcome():
    if one("SELECT welcomed FROM accounts"):
        return 409
    enqueue("greet")
    return 202


def greet():
    api("/mails", to=1)
    sql("UPDATE accounts SET welcomed = true")


def quote():
    """Waits for the worker's result."""
    enqueue("count")
    kv.blpop("results")
    return 200


def count():
    sql("UPDATE meters SET billed = billed + 1")
    kv.rpush("results", "done")


def comment():
    sql("INSERT INTO comments DEFAULT VALUES")
    return 201


def digest():
    """Sends one mail for all new comments."""
    if new := sql("UPDATE comments SET told = true WHERE NOT told"):
        api("/mails", comments=new)


def subscribe():
    return 201 if sql("INSERT INTO readers VALUES (1) ON CONFLICT DO NOTHING") else 409


def relay():
    for (message,) in sql("SELECT id FROM outbox"):
        api("/mails", to=1)
        sql("DELETE FROM outbox WHERE id = %s", message)


def hide_tick():
    """With HIDES, the first tick falls into a copy's fifth request. That file then has the time of the latest request."""
    is_first_tick = next(served) == 5 and not os.path.exists(HIDES)
    if is_first_tick:
        sweep()
        Path(HIDES).touch()
    elif os.path.exists(HIDES) and not has_rested():
        Path(HIDES).touch()


def has_rested():
    """Further ticks come only once the requests have paused for longer than they do between serial runs."""
    return is_older(HIDES, 5)


def is_older(file, seconds):
    return os.path.exists(file) and time.time() - os.path.getmtime(file) > seconds


def wake_timers():
    """With WAKES, a stray call follows the first answer, and the timers begin when lockcheck looks for its reason."""
    Path(WAKES).touch()
    later(0.2, sql, "SELECT id FROM readers")


def may_tick():
    if time.monotonic() < FIRST_TICK:
        return False
    if WAKES:
        return is_older(WAKES, 1.8)
    return not HIDES or has_rested()


def use():
    if HIDES:
        hide_tick()
    if WAKES and not os.path.exists(WAKES):
        wake_timers()
    with tx():
        if LOCKS:
            sql("SELECT pg_advisory_xact_lock(1)")
        sql("UPDATE meters SET pending = pending + 10")
    return 201


def top_up():
    sql("UPDATE meters SET pending = 10")
    return 202


def credit():
    with tx():
        if pending := one("SELECT pending FROM meters WHERE pending > 0 FOR UPDATE"):
            sql("UPDATE meters SET billed = billed + %s, pending = 0", pending)


def sweep():
    with tx():
        if LOCKS:
            sql("SELECT pg_advisory_xact_lock(1)")
        if pending := one("SELECT pending FROM meters"):
            dawdle()
            sql("UPDATE meters SET billed = billed + %s, pending = 0", pending)


if TIMER and sys.argv[1] == "serve":
    @every(0)
    def tick():
        time.sleep(float(os.getenv("SLEEPS", "0.3")))
        if may_tick():
            globals()[TIMER]()
elif sys.argv[1] == "work":
    @every(1)
    def work():
        for name in items():
            dawdle()
            guarded(globals()[name])
