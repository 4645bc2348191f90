"""llm-d/llm-d-async#336: only the first holder of a semaphore sets the key's expiry.

With two permits, A enters. B enters late in A's lease. The key expires on A's schedule and
takes B's permit along. C and D enter, so three are inside while B's lease still runs.
Twin (argument ok): each grant sets the expiry.
The report has a counter; here it is a set, so that this is the only flaw.
"""

import secrets
import sys
import time

import adapter
import redis

OK = "ok" in sys.argv[1:]
PERMITS = 2
TAKE = """local inside = redis.call('scard', KEYS[1])
if inside >= tonumber(ARGV[3]) then return 0 end
redis.call('sadd', KEYS[1], ARGV[1])
if %s then redis.call('pexpire', KEYS[1], ARGV[2]) end
return 1""" % ("true" if OK else "inside == 0")  # the flaw


class Lock:
    def open(self, servers, ttl):
        self.db = redis.Redis.from_url(servers[0]["url"], socket_timeout=5)
        self.ms, self.mine = int(ttl * 1000), {}

    def acquire(self, key, wait):
        began, mark = time.monotonic(), secrets.token_hex(8)
        if not self.db.eval(TAKE, 1, key, mark, self.ms, PERMITS):
            raise adapter.Busy("full")
        if (time.monotonic() - began) * 1000 >= self.ms:
            raise TimeoutError("the lease was over when the answer came")
        self.mine[key] = mark
        return {"lease_ms": self.ms}

    def release(self, key):
        if not self.db.srem(key, self.mine.pop(key, "")):
            raise adapter.NotHeld("not mine")


if __name__ == "__main__":
    adapter.main(Lock(), "semaphore_expiry", "1", ["lease"], permits=PERMITS)
