"""A task locks its span with a row, as in apache/druid#1460. Only the variant "cleans" removes the row of a task that is over.

PAUSE is the number of seconds between the end of a task and the release of its lock.
"""
import os
import time
import urllib.parse

import pymysql

FREE = "active AND (claimed_until IS NULL OR claimed_until < now(3))"
url = urllib.parse.urlparse(os.environ["DATABASE_URL"])
db = pymysql.connect(host=url.hostname, port=url.port, user=url.username, password=url.password, database=url.path[1:], autocommit=True)


def sql(text, *values):
    with db.cursor() as q:
        q.execute(text, values or None)
        return q.fetchall() if q.description else q.rowcount


while True:
    for task, source, span in sql(f"SELECT id, datasource, span FROM tasks WHERE {FREE} ORDER BY created_date"):
        if not sql(f"UPDATE tasks SET claimed_until = now(3) + INTERVAL 2 SECOND WHERE id = %s AND {FREE}", task):
            if os.environ["VARIANT"] == "crashes":
                raise RuntimeError("another worker has the task")
            continue
        if os.environ["VARIANT"] == "cleans":
            sql("DELETE FROM task_locks WHERE task_id NOT IN (SELECT id FROM tasks WHERE active)")
        sql("INSERT IGNORE INTO task_locks (task_id, datasource, span) VALUES (%s, %s, %s)", task, source, span)
        if sql("SELECT id FROM task_locks WHERE task_id = %s", task):
            sql("INSERT IGNORE INTO segments VALUES (%s, %s, %s, true, now(3))", f"{source}_{task}", source, span)
            sql("UPDATE tasks SET status = 'SUCCESS', active = false WHERE id = %s", task)
            time.sleep(float(os.environ.get("PAUSE", "0")))
            sql("DELETE FROM task_locks WHERE task_id = %s", task)
    time.sleep(0.2)
