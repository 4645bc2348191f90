"""A lease with a watchdog, whose threads share a table. The first argument is the flaw.

stale-thread: the watchdog renews only for the first thread that ever had a key, as in redisson#7251.
local-buckets: keys share 256 local locks, as in spring-integration#11157.
"""
import hashlib
import sys
import threading
import time

import adapter
import redis
from lease import MINE, OK, Lease

FLAW = "" if OK else sys.argv[1]
RENEW = MINE + "return redis.call('pexpire', KEYS[1], ARGV[2])"


def bucket(key):
    return hashlib.sha256(key.encode()).digest()[0]


class Lock(Lease):
    def open(self, servers, ttl):
        super().open(servers, ttl)
        self.first = {}
        threading.Thread(target=self.watch, daemon=True).start()

    def take(self, key, owner):
        of_others = [bucket(k) for actor, k in self.held.copy() if actor != adapter.actor()]
        if FLAW == "local-buckets" and bucket(key) in of_others:
            return False
        return super().take(key, owner)

    def granted(self, key, owner):
        self.first.setdefault(key, adapter.actor())
        return super().granted(key, owner)

    def watch(self):
        while True:
            time.sleep(self.ttl / 4)
            renewals = self.redis.pipeline(transaction=False)
            for (actor, key), owner in self.held.copy().items():
                if FLAW != "stale-thread" or self.first[key] == actor:
                    renewals.eval(RENEW, 1, key, owner, self.ms)
            try:
                renewals.execute()
            except redis.RedisError:
                pass


adapter.main(Lock(), "roommates", "1", ["lease", "keepalive", "actors"])
