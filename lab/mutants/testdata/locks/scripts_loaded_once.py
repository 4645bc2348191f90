"""resque/resque-scheduler#298: the scripts are loaded only once.

A uses the lock. Redis restarts or fails over, and forgets its scripts. From then on each
acquire of A ends with NOSCRIPT, although the lock is free, until A itself is restarted.
Twin (argument ok): sends the script's text after NOSCRIPT.
"""

import secrets
import sys
import time

import adapter
import redis

OK = "ok" in sys.argv[1:]
TAKE = "return redis.call('set', KEYS[1], ARGV[1], 'nx', 'px', ARGV[2])"
DROP = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0"


class Lock:
    def open(self, servers, ttl):
        self.db = redis.Redis.from_url(servers[0]["url"], socket_timeout=5)
        self.ms, self.mine = int(ttl * 1000), {}
        self.hashes = {s: self.db.script_load(s) for s in (TAKE, DROP)}

    def call(self, script, *args):
        try:
            return self.db.evalsha(self.hashes[script], 1, *args)
        except redis.exceptions.NoScriptError:
            if not OK:
                raise  # the flaw
            return self.db.eval(script, 1, *args)

    def acquire(self, key, wait):
        began, mark = time.monotonic(), secrets.token_hex(8)
        if not self.call(TAKE, key, mark, self.ms):
            raise adapter.Busy("taken")
        if (time.monotonic() - began) * 1000 >= self.ms:
            raise TimeoutError("the lease was over when the answer came")
        self.mine[key] = mark
        return {"lease_ms": self.ms}

    def release(self, key):
        if not self.call(DROP, key, self.mine.pop(key, "")):
            raise adapter.NotHeld("not mine")


if __name__ == "__main__":
    adapter.main(Lock(), "scripts_loaded_once", "1", ["lease"])
