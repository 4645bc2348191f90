"""Workers select a free job and then mark it, so two of them can run one job. Reduced from seatgeek/djjob#2.

VARIANT is one of:
  plain        the mark has no condition
  conditional  the mark has one, which is correct
  lucky        like plain, but a new process claims its first job in one statement
  standby      like plain, but only the elected copy works, which is correct
  blocked      like standby, but the other copy waits inside the server
  cleans       like plain: both copies work, and the election only decides who cleans up
  dozes        like cleans, but the other copy asks for a job only every five minutes
"""
import math
import os
import sys
import time
import urllib.parse

import pymysql

VARIANT = os.environ["VARIANT"]
# PAUSES has the seconds between the polls of the copy that was not elected.
PAUSES = {"standby": math.inf, "blocked": math.inf, "cleans": 0, "dozes": 300}
ME = f"worker-{os.getpid()}"
url = urllib.parse.urlparse(os.environ["DB"])
db = pymysql.connect(host=url.hostname, port=url.port, user=url.username, password=url.password, database=url.path[1:], autocommit=True)
cursor = db.cursor()


def claim(job):
    condition = " AND worker IS NULL" if VARIANT == "conditional" else ""
    return cursor.execute("UPDATE jobs SET worker = %s WHERE id = %s" + condition, (ME, job))


def claim_first(job):
    return cursor.execute("DELETE FROM jobs WHERE id = %s AND worker IS NULL", (job,))


def is_elected():
    cursor.execute("SELECT GET_LOCK('leader', %s)", (3600 if VARIANT == "blocked" else 0,))
    return cursor.fetchone()[0] == 1


def work():
    is_first = VARIANT == "lucky"
    is_leader = VARIANT not in PAUSES
    next_poll = math.inf if PAUSES.get(VARIANT) == math.inf else 0
    while True:
        is_leader = is_leader or is_elected()
        if not is_leader:
            if time.monotonic() < next_poll:
                time.sleep(0.5)
                continue
            next_poll = time.monotonic() + PAUSES[VARIANT]
        if not cursor.execute("SELECT id FROM jobs WHERE worker IS NULL ORDER BY id LIMIT 1"):
            time.sleep(0.5)
            continue
        job = cursor.fetchone()[0]
        if claim_first(job) if is_first else claim(job):
            cursor.execute("INSERT INTO mails VALUES (%s)", (job,))
            cursor.execute("DELETE FROM jobs WHERE id = %s", (job,))
        is_first = False


if sys.argv[1] == "setup":
    cursor.execute("CREATE TABLE jobs (id int AUTO_INCREMENT PRIMARY KEY, worker varchar(40))")
    cursor.execute("CREATE TABLE mails (job int)")
elif sys.argv[1] == "add":
    cursor.execute("INSERT INTO jobs () VALUES ()")
else:
    work()
