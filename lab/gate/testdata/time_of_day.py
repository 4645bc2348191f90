"""A lease whose renewal thread sleeps until a time of day, as threading.Event.wait does in some builds of Python.
Without "ok", the client's clock also decides when the lease ends."""
import ctypes
import threading
import time

import adapter
import redis
from lease import MINE, OK, Lease

TIMER_ABSTIME = 1


def sleep_until(time_of_day):
    timespec = (ctypes.c_long * 2)(*divmod(int(time_of_day * 1e9), 10**9))
    ctypes.CDLL(None).clock_nanosleep(time.CLOCK_REALTIME, TIMER_ABSTIME, timespec, None)


class Lock(Lease):
    def granted(self, key, owner):
        grant = super().granted(key, owner)
        threading.Thread(target=self.watch, args=(key, owner), daemon=True).start()
        return grant

    def extend(self, key, owner):
        command, expiry = ("pexpire", self.ms) if OK else ("pexpireat", int(time.time() * 1000) + self.ms)
        return self.redis.eval(MINE + f"return redis.call('{command}', KEYS[1], ARGV[2])", 1, key, owner, expiry)

    def watch(self, key, owner):
        while True:
            sleep_until(time.time() + self.ttl / 4)
            try:
                if self.held.get((None, key)) != owner or not self.extend(key, owner):
                    return
            except redis.RedisError:
                pass


adapter.main(Lock(), "time-of-day", "1", ["wait", "lease", "keepalive"])
