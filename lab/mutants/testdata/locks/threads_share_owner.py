"""LFDT-Panurus/panurus#2120: a lease row tells processes apart, but not their threads.

Thread 1 of A takes the row. Thread 2 of A asks for the same key; the row already names A,
so this counts as a refresh. Both threads hold a lock that is not meant to be re-entrant.
Twin (argument ok): a refresh must come from the same task, too.
"""

import secrets
import sys
import threading
import time

import adapter
import psycopg2

OK = "ok" in sys.argv[1:]
TAKE = """INSERT INTO n03 AS old VALUES (%s, %s, %s, clock_timestamp() + %s * interval '1 ms')
ON CONFLICT (name) DO UPDATE SET node = excluded.node, task = excluded.task, ends = excluded.ends
WHERE old.ends <= clock_timestamp() OR old.node = excluded.node"""
if OK:  # the flaw: this is missing
    TAKE += " AND old.task = excluded.task"


class Lock:
    def open(self, servers, ttl):
        self.url, self.ms, self.db = servers[0]["url"], int(ttl * 1000), None
        self.node, self.mine = secrets.token_hex(8), {}
        self.sql("SELECT pg_advisory_xact_lock(1); CREATE TABLE IF NOT EXISTS n03"
                 " (name text PRIMARY KEY, node text, task text, ends timestamptz)")

    def sql(self, text, *args):
        if not self.db or self.db.closed:
            self.db = psycopg2.connect(self.url, connect_timeout=5)
            self.db.autocommit = True
        with self.db.cursor() as c:
            c.execute(text, args)
            return c.rowcount

    def acquire(self, key, wait):
        began, task = time.monotonic(), secrets.token_hex(8)
        if not self.sql(TAKE, key, self.node, task, self.ms):
            raise adapter.Busy("taken")
        if (time.monotonic() - began) * 1000 >= self.ms:
            raise TimeoutError("the lease was over when the answer came")
        self.mine[key, threading.get_ident()] = task
        return {"lease_ms": self.ms}

    def release(self, key):
        task = self.mine.pop((key, threading.get_ident()), "")
        if not self.sql("DELETE FROM n03 WHERE name = %s AND task = %s", key, task):
            raise adapter.NotHeld("not mine")


if __name__ == "__main__":
    adapter.main(Lock(), "threads_share_owner", "1", ["lease", "actors"])
