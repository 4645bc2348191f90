"""A job that publishes a report under a lease of 1 s. VARIANT chooses the step that outlasts the lease:
  plain    copy B starts slowly
  tidy     copy B starts slowly, and the job has a race: it deletes the draft before it has the lock
  resumes  a run that finds the draft of a killed run works slowly
  waits    a run that finds the draft of a killed run waits and then fails, so the job is stuck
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
