"""A job that publishes a report. Copy B takes longer to start than the lease of 1 s lasts.
VARIANT=tidy has a race: the job deletes the draft before it has the lock.
Usage: report.py URL COPY"""
import os
import sys
import time
import uuid

import redis

RELEASE = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0"

if sys.argv[2] == "B":
    time.sleep(1.2)
db, owner = redis.Redis.from_url(sys.argv[1]), str(uuid.uuid4())
db.get("settings")
if os.environ["VARIANT"] == "tidy":
    db.delete("draft")
if db.set("lock", owner, nx=True, px=1000):
    db.set("draft", "totals")
    db.rename("draft", "report")
    if not db.eval(RELEASE, 1, "lock", owner):
        sys.exit("the cleanup has failed")
