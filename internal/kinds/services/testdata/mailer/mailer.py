"""A worker. VARIANT names its queue and its handler, such as "lease once"."""
import os
import time
import urllib.request

import psycopg2
import redis

ME = os.environ["LOCKCHECK_COPY"]
kv = redis.Redis.from_url(os.environ["LOCKCHECK_URL"], decode_responses=True)
db = psycopg2.connect(os.environ["LOCKCHECK_DATA_URL"])
db.autocommit = True


def sql(text, *values):
    q = db.cursor()
    q.execute(text, values)
    row = q.fetchone() if q.description else None
    return row and row[0]


def finish(job):
    if not job:
        return time.sleep(0.1)
    sql("INSERT INTO job_attempts VALUES (%s)", job)
    handle(str(job))
    return sql("UPDATE jobs SET state = 'done' WHERE id = %s", job)


def lease():
    finish(sql("""UPDATE jobs SET state = 'running', attempts = attempts + 1, worker = %s, locked_until = now() + %s WHERE id = (
        SELECT id FROM jobs WHERE state = 'new' OR state = 'running' AND locked_until < now() LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id""",
               ME, os.environ.get("LEASE", "1s")))


def select_then_mark():
    if job := sql("SELECT id FROM jobs WHERE state = 'new'"):
        sql("UPDATE jobs SET state = 'running' WHERE id = %s", job)
    finish(job)


def subselect():
    finish(sql("UPDATE jobs SET state = 'running' WHERE id = (SELECT min(id) FROM jobs WHERE state = 'new') RETURNING id"))


def transaction():
    sql("BEGIN")
    finish(sql("SELECT id FROM jobs WHERE state = 'new' LIMIT 1 FOR UPDATE SKIP LOCKED"))
    sql("COMMIT")


def pop():
    handle(kv.brpop("list")[1])


def stream():
    entries = kv.xautoclaim("stream", "mailers", ME, 1000)[1]
    for _, new in [] if entries else kv.xreadgroup("mailers", ME, {"stream": ">"}, count=1, block=200):
        entries = new
    for job, _ in entries:
        handle(job)
        kv.xack("stream", "mailers", job)


def plain(job):
    sql("INSERT INTO sent VALUES (%s, %s)", job, ME)


def once(job):
    sql("WITH first AS (INSERT INTO seen VALUES (%s) ON CONFLICT DO NOTHING RETURNING job) INSERT INTO sent SELECT job, %s FROM first", job, ME)


def mark_first(job):
    if sql("INSERT INTO seen VALUES (%s) ON CONFLICT DO NOTHING RETURNING job", job):
        plain(job)


def count(_):
    sql("UPDATE quota SET mails = %s", sql("SELECT mails FROM quota") - 1)


def call(_):
    urllib.request.urlopen(os.environ["API_URL"] + "/mails", b"{}").close()


def nothing(_):
    pass


take, handle = (globals()[name] for name in os.environ["VARIANT"].split())
while True:
    kv.sadd("workers", os.getpid())
    take()
