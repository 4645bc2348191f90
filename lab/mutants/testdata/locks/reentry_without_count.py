"""python-zk/kazoo#292 (moved from ZooKeeper to Redis): re-entry without a count.

A takes the lock, takes it again in a nested block, and leaves the inner block.
That release removes the lock. B gets in while A is still in its outer block.
Twin (argument ok): counts, and removes the lock at the last release.
"""

import secrets
import sys
import time

import adapter
import redis

OK = "ok" in sys.argv[1:]
TAKE = """local now = redis.call('get', KEYS[1])
if now and now ~= ARGV[1] then return false end
redis.call('set', KEYS[1], now or ARGV[2], 'px', ARGV[3])
return now or ARGV[2]"""
DROP = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0"


class Lock:
    def open(self, servers, ttl):
        self.db = redis.Redis.from_url(servers[0]["url"], socket_timeout=5)
        self.ms, self.mine = int(ttl * 1000), {}

    def acquire(self, key, wait):
        began, (old, depth) = time.monotonic(), self.mine.get(key, ("", 0))
        mark = self.db.eval(TAKE, 1, key, old, secrets.token_hex(8), self.ms)
        if not mark:
            raise adapter.Busy("taken")
        if (time.monotonic() - began) * 1000 >= self.ms:
            raise TimeoutError("the lease was over when the answer came")
        self.mine[key] = mark, depth + 1 if mark == old else 1
        return {"lease_ms": self.ms}

    def release(self, key):
        mark, depth = self.mine.pop(key, ("", 0))
        if OK and depth > 1:  # the flaw: this is missing
            self.mine[key] = mark, depth - 1
        elif not self.db.eval(DROP, 1, key, mark):
            raise adapter.NotHeld("not mine")


if __name__ == "__main__":
    adapter.main(Lock(), "reentry_without_count", "1", ["lease", "reentrant"])
