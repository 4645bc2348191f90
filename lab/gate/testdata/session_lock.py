"""A correct advisory lock of PostgreSQL. Each lock has its own session, and no timeout ends that."""
import contextlib

import adapter
import psycopg2


class Lock:
    def open(self, servers, ttl):
        self.url, self.held = servers[0]["url"], {}

    def acquire(self, key, wait):
        with contextlib.ExitStack() as unless_granted:
            session = psycopg2.connect(self.url, connect_timeout=5)
            unless_granted.callback(session.close)
            session.autocommit = True
            cursor = session.cursor()
            cursor.execute("SELECT pg_try_advisory_lock(hashtextextended(%s, 0))", (key,))
            if not cursor.fetchone()[0]:
                raise adapter.Busy()
            unless_granted.pop_all()
        self.held[key] = session
        return {}

    def release(self, key):
        if key not in self.held:
            raise adapter.NotHeld()
        with contextlib.closing(self.held.pop(key)) as session:
            session.cursor().execute("SELECT pg_advisory_unlock_all()")


adapter.main(Lock(), "session-lock", "1", [])
