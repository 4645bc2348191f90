"""A lease whose watchdog survives a lost connection, but ends silently when the server answers with an error."""
import threading
import time

import adapter
import redis
from lease import MINE, OK, Lease

RENEW = MINE + "return redis.call('pexpire', KEYS[1], ARGV[2])"


class Lock(Lease):
    def granted(self, key, owner):
        threading.Thread(target=self.watch, args=(key, owner), daemon=True).start()
        return super().granted(key, owner)

    def watch(self, key, owner):
        while True:
            time.sleep(self.ttl / 4)
            try:
                if self.held.get((None, key)) != owner or not self.redis.eval(RENEW, 1, key, owner, self.ms):
                    return
            except redis.ResponseError:
                if not OK:
                    return
            except redis.RedisError:
                pass


adapter.main(Lock(), "watchdog-gives-up", "1", ["wait", "lease", "keepalive"])
