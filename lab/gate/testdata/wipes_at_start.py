"""A client deletes all keys when it starts, which takes it longer than the default lease."""

import time
import uuid

import adapter
import redis

DROP = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"


class Lock:
    def open(self, servers, ttl):
        self.db, self.ms, self.mine = redis.Redis.from_url(servers[0]["url"], socket_timeout=5), int(ttl * 1000), {}
        time.sleep(0.5)  # as a loaded machine or a large runtime does
        self.db.flushdb()

    def acquire(self, key, wait):
        value, asked = uuid.uuid4().hex, time.monotonic()
        if not self.db.set(key, value, nx=True, px=self.ms):
            raise adapter.Busy()
        if (time.monotonic() - asked) * 1000 > 0.9 * self.ms:
            raise TimeoutError("the grant came too late")
        self.mine[key] = value
        return {"lease_ms": self.ms}

    def release(self, key):
        if not self.db.eval(DROP, 1, key, self.mine.pop(key, "")):
            raise adapter.NotHeld()


adapter.main(Lock(), "wipes_at_start", "1", ["lease"])
