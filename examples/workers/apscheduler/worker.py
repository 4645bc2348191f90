"""APScheduler sends an e-mail (a row in "sent") every 2 s. IDEMPOTENT=1 skips ticks that were sent."""

import os
import time
from contextlib import closing

import psycopg2
from apscheduler.jobstores.redis import RedisJobStore
from apscheduler.schedulers.blocking import BlockingScheduler
from redis import ConnectionPool

PERIOD = 2
INSERT = "INSERT INTO sent VALUES (%s)" + (" ON CONFLICT DO NOTHING" if os.getenv("IDEMPOTENT") else "")


def mail() -> None:
    tick = int(time.time()) // PERIOD * PERIOD  # a job is not told when it was due
    with closing(psycopg2.connect(os.environ["DATABASE_URL"])) as db:
        db.autocommit = True
        db.cursor().execute(INSERT, [str(tick)])


if __name__ == "__main__":
    store = RedisJobStore(connection_pool=ConnectionPool.from_url(os.environ["REDIS_URL"]))
    scheduler = BlockingScheduler(jobstores={"default": store}, jobstore_retry_interval=1, timezone="UTC")
    scheduler.add_job(mail, "cron", second=f"*/{PERIOD}", id="mail", replace_existing=True)
    scheduler.start()
