"""A job that publishes a report under a lease of 1 s. VARIANT chooses what takes longer than that:
  plain    copy B starts slowly
  tidy     the same, with a race: the job deletes the draft before it has the lock
  resumes  a run that finds the draft of a dead run works slowly
  waits    such a run waits in vain for the draft to go, and so does each later one
Usage: report.py URL COPY"""
import os
import sys
import time
import uuid

import redis

RELEASE = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0"
VARIANT, SLOW = os.environ["VARIANT"], 1.2

if sys.argv[2] == "B" and VARIANT in ("plain", "tidy"):
    time.sleep(SLOW)
db, owner = redis.Redis.from_url(sys.argv[1]), str(uuid.uuid4())
db.get("settings")
if VARIANT == "tidy":
    db.delete("draft")
if db.set("lock", owner, nx=True, px=1000):
    if VARIANT in ("resumes", "waits") and db.exists("draft"):
        time.sleep(SLOW)
        if VARIANT == "waits":
            sys.exit("the draft is still there")
    db.set("draft", "totals")
    db.incr("editions")
    db.rename("draft", "report")
    if not db.eval(RELEASE, 1, "lock", owner):
        sys.exit("the cleanup has failed")
