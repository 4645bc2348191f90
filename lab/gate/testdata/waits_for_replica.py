"""A durable lease: it counts only once the replica has it. An argument adds a flaw.

ignores: it does not look at the answer to WAIT, as in redisson#3994.
keeps: it goes on renewing a key that no replica has confirmed, although it has reported a failure."""
import contextlib
import sys
import threading
import time

import adapter
import redis
from lease import MINE, Lease


class Lock(Lease):
    def take(self, key, owner):
        return self.timely(lambda: self.take_confirmed(key, owner))

    def take_confirmed(self, key, owner):
        both = self.redis.pipeline(transaction=False)  # WAIT covers only its own connection
        taken, replicas = both.set(key, owner, nx=True, px=self.ms).wait(1, 300).execute()
        if not taken or replicas or "ignores" in sys.argv:
            return taken
        if "keeps" in sys.argv:
            threading.Thread(target=self.keep, args=(key, owner), daemon=True).start()
        else:
            self.redis.eval(MINE + "return redis.call('del', KEYS[1])", 1, key, owner)
        raise RuntimeError("no replica has confirmed the key")

    def keep(self, key, owner):
        with contextlib.suppress(redis.RedisError):
            while self.redis.eval(MINE + "return redis.call('pexpire', KEYS[1], ARGV[2])", 1, key, owner, self.ms):
                time.sleep(self.ttl / 3)


adapter.main(Lock(), "waits-for-replica", "1", ["wait", "lease", "durable"])
