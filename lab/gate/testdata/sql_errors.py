"""Advisory locks that survive a lost connection, but not an error on a connection that stays open.

never-rolls-back: the lock belongs to a transaction, which stays aborted after an error.
keeps-session: the lock belongs to a session, which goes on after its unlock has failed.
"""
import sys

import adapter
import psycopg2
from lease import OK

IN_TRANSACTION = "never-rolls-back" in sys.argv


class Lock:
    def open(self, servers, ttl):
        self.url, self.held, self.idle = servers[0]["url"], {}, []

    def call(self, db, function, key):
        try:
            with db.cursor() as c:
                c.execute(f"SELECT {function}(hashtextextended(%s, 0))", (key,))
                return c.fetchone()[0]
        except psycopg2.Error:
            if OK or db.closed:
                db.close()
            else:
                self.idle.append(db)
            raise

    def connect(self):
        db = psycopg2.connect(self.url, connect_timeout=5)
        db.autocommit = not IN_TRANSACTION
        return db

    def give_back(self, db):
        db.rollback()
        if not self.idle:
            self.idle.append(db)

    def acquire(self, key, wait):
        db = self.idle.pop() if self.idle else self.connect()
        if not self.call(db, "pg_try_advisory_xact_lock" if IN_TRANSACTION else "pg_try_advisory_lock", key):
            self.give_back(db)
            raise adapter.Busy()
        self.held[key] = db
        return {}

    def release(self, key):
        if key not in self.held:
            raise adapter.NotHeld()
        db = self.held.pop(key)
        if not IN_TRANSACTION:
            self.call(db, "pg_advisory_unlock", key)
        self.give_back(db)


adapter.main(Lock(), "sql-errors", "1", [])
