"""A lock that rounds its lease down to whole seconds, which does no harm to a lease of 30 s.
`blind`: a release also deletes the key of another holder."""

import secrets
import sys
import time

import adapter
import redis

TAKE = "if redis.call('setnx', KEYS[1], ARGV[1]) == 1 then return redis.call('expire', KEYS[1], ARGV[2]) end return 0"
FREE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"


class Lock:
    def open(self, servers, ttl):
        self.db = redis.Redis.from_url(servers[0]["url"], socket_timeout=1)
        self.ttl = ttl
        self.mine = {}

    def acquire(self, key, wait):
        value = secrets.token_hex(8)
        asked = time.monotonic()
        if not self.db.eval(TAKE, 1, key, value, int(self.ttl)):
            raise adapter.Busy()
        if time.monotonic() - asked > 0.9 * self.ttl:
            raise TimeoutError("the grant came too late")
        self.mine[key] = value
        return {"lease_ms": int(self.ttl * 1000)}

    def release(self, key):
        value = self.mine.pop(key, "")
        freed = self.db.delete(key) if "blind" in sys.argv else self.db.eval(FREE, 1, key, value)
        if not freed:
            raise adapter.NotHeld()


adapter.main(Lock(), "whole-seconds", "1", ["lease"])
