"""Workers select a free job and then mark it, so two of them can run one job. Reduced from seatgeek/djjob#2.

VARIANT is one of:
  plain        the mark has no condition
  conditional  the mark has one, which is correct
  lucky        like plain, but a new process claims its first job in one statement
"""
import os
import sys
import time
import urllib.parse

import pymysql

VARIANT = os.environ["VARIANT"]
ME = f"worker-{os.getpid()}"
url = urllib.parse.urlparse(os.environ["DB"])
db = pymysql.connect(host=url.hostname, port=url.port, user=url.username, password=url.password, database=url.path[1:], autocommit=True)
cursor = db.cursor()


def claim(job):
    condition = " AND worker IS NULL" if VARIANT == "conditional" else ""
    return cursor.execute("UPDATE jobs SET worker = %s WHERE id = %s" + condition, (ME, job))


def claim_first(job):
    return cursor.execute("DELETE FROM jobs WHERE id = %s AND worker IS NULL", (job,))


def work():
    is_first = VARIANT == "lucky"
    while True:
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
