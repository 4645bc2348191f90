"""A client renews its locks in batches of 100, and leaves out the last lock of each full batch."""

import threading
import time
import uuid

import adapter
import redis

DROP = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"
RENEW = """for i, key in ipairs(KEYS) do
  if redis.call('get', key) == ARGV[i + 1] then redis.call('pexpire', key, ARGV[1]) end
end"""


class Lock:
    def open(self, servers, ttl):
        self.db, self.ms, self.mine = redis.Redis.from_url(servers[0]["url"], socket_timeout=5), int(ttl * 1000), {}
        threading.Thread(target=self.keep, daemon=True).start()

    def keep(self):
        while True:
            time.sleep(self.ms / 4000)
            held = list(self.mine.copy().items())
            for first in range(0, len(held), 100):
                keys, values = zip(*held[first : first + 99])  # the flaw
                try:
                    self.db.eval(RENEW, len(keys), *keys, self.ms, *values)
                except redis.RedisError:
                    break

    def acquire(self, key, wait):
        value, asked = uuid.uuid4().hex, time.monotonic()
        if not self.db.set(key, value, nx=True, px=self.ms):
            raise adapter.Busy()
        if (time.monotonic() - asked) * 1000 > 0.5 * self.ms:
            raise TimeoutError("the grant came too late")
        self.mine[key] = value
        return {"lease_ms": self.ms}

    def release(self, key):
        if not self.db.eval(DROP, 1, key, self.mine.pop(key, "")):
            raise adapter.NotHeld()


adapter.main(Lock(), "miscounts", "1", ["lease", "keepalive"])
