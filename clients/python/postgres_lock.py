"""Tests PostgreSQL's advisory locks as one uses them with psycopg2. They last as long as their session.

With the argument block, a wait may have no limit.
"""

import math, sys
from collections import Counter

import psycopg2

import adapter


class Lock:
    def open(self, servers, ttl):
        self.url, self.conn, self.held = servers[0]["url"], None, Counter()
        self.connect()

    def connect(self):
        if self.conn is None or self.conn.closed:
            self.conn, self.held = psycopg2.connect(self.url), Counter()
            self.conn.autocommit = True

    def query(self, sql, *args):
        with self.conn.cursor() as c:
            c.execute(sql, args)
            return c.fetchone()[0] if c.description else None

    def acquire(self, key, wait):
        self.connect()
        if wait == math.inf:
            self.query("SELECT pg_advisory_lock(hashtextextended(%s, 0))", key)
        else:
            adapter.poll(lambda: self.query("SELECT pg_try_advisory_lock(hashtextextended(%s, 0))", key), wait)
        self.held[key] += 1  # the server counts too, and wants as many unlocks

    def renew(self, key):
        if not self.held[key]:
            raise adapter.NotHeld("never acquired")
        self.query("SELECT 1")  # fails if the session has ended

    def release(self, key):
        self.held[key] -= 1
        if self.held[key] <= 0:
            del self.held[key]
        try:
            had = self.query("SELECT pg_advisory_unlock(hashtextextended(%s, 0))", key)
        except psycopg2.Error as e:
            if self.conn.closed:  # and with it the session and all that it held
                raise adapter.NotHeld(repr(e)) from e
            self.conn.close()  # else the session would keep the lock
            raise
        if not had:
            raise adapter.NotHeld("the session does not hold it")


capabilities = ["wait", "renew", "reentrant", "confirms"]
if "block" in sys.argv[1:]:
    capabilities.append("block")
adapter.main(Lock(), "psycopg2-advisory", psycopg2.__version__.split()[0], capabilities)
