"""An RQ worker: each job sends an e-mail (a row in "sent"). IDEMPOTENT=1 skips jobs that were sent."""

import os
import sys
from contextlib import closing

import psycopg2
from redis import Redis
from rq import Queue, Retry, Worker, get_current_job

INSERT = "INSERT INTO sent VALUES (%s)" + (" ON CONFLICT DO NOTHING" if os.getenv("IDEMPOTENT") else "")


def mail() -> None:
    with closing(psycopg2.connect(os.environ["DATABASE_URL"])) as db:
        db.autocommit = True
        db.cursor().execute(INSERT, [get_current_job().id])


if __name__ == "__main__":
    redis = Redis.from_url(os.environ["REDIS_URL"])
    queue = Queue("mail", connection=redis)
    if sys.argv[1:] == ["add"]:
        queue.enqueue("worker.mail", retry=Retry(max=10))
    else:
        Worker([queue], connection=redis, job_monitoring_interval=1).work()
