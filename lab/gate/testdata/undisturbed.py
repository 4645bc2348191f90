"""A correct lease on Redis, whose waiters sleep until a release wakes them.

Each argument adds one flaw that needs no fault. "keepalive", "pooled" and "polls" only add habits of correct locks.
"""

import collections
import concurrent.futures
import sys
import threading
import time
import uuid

import adapter
import redis

FLAWS = set(sys.argv[1:])
KEEPS = bool(FLAWS & {"keepalive", "drifts", "tires", "tells-late", "crashes", "renews-on"})
MINE = "if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end "
WAKE = "redis.call('del', KEYS[2]) redis.call('lpush', KEYS[2], 1) "
FORGET = "redis.call('pexpire', KEYS[2], ARGV[2]) "


class Lock:
    def open(self, servers, ttl):
        self.ttl, self.ms, self.url = ttl, int(ttl * 1000), servers[0]["url"]
        self.redis = redis.Redis.from_url(self.url, socket_timeout=5)
        self.held, self.keepers, self.junk = {}, {}, []
        self.cache = collections.OrderedDict()
        self.pool = [concurrent.futures.ThreadPoolExecutor(1) for _ in range(100)]

    def timely(self, call):
        began = adapter.current.tried = time.monotonic()
        result = call()
        if result and time.monotonic() - began > self.ttl * 0.8:
            raise TimeoutError("the answer came too late")
        return result

    def acquire(self, key, wait):
        self.grow(key)
        if "never-waits" in FLAWS:
            wait = 0
        if "waits-on" in FLAWS and wait:
            wait += 2 * self.ttl
        owner, end = uuid.uuid4().hex, time.monotonic() + wait
        while not self.timely(lambda: self.take(key, owner)):
            left = end - time.monotonic()
            if left <= 0 and wait and "throws" in FLAWS:
                raise KeyError("deadline")
            if left <= 0:
                raise adapter.Busy("held by another")
            if "polls" in FLAWS:
                time.sleep(min(left, 1))
            elif "spins" not in FLAWS:
                self.sleep(key, min(left, max(self.redis.pttl(key), 0) / 1000))
        self.held[key] = owner
        if KEEPS:
            self.keepers[key] = released = threading.Event()
            threading.Thread(target=self.keep, args=(key, owner, released), daemon=True).start()
        return {"lease_ms": self.ms}

    def take(self, key, owner):
        was_free = "throws-in-race" in FLAWS and not self.redis.exists(key)
        taken = self.redis.set(key, owner, nx=True, px=self.ms)
        if was_free and not taken:
            raise AssertionError("the lock was free")
        return taken

    def grow(self, key):
        if "pooled" in FLAWS:
            self.pool.append(self.pool.pop(0))
            self.pool[0].submit(int).result()
            self.cache[key] = bytearray(10000)
            if len(self.cache) > 500:
                self.cache.popitem(last=False)
        if "leaks-threads" in FLAWS and key not in self.cache:
            self.cache[key] = threading.Thread(target=threading.Event().wait, daemon=True).start()
        if "leaks-connections" in FLAWS and key not in self.cache:
            self.cache[key] = redis.Redis.from_url(self.url)
            self.cache[key].ping()
        if "leaks-memory" in FLAWS:
            self.junk.append(bytes(2**20))

    def sleep(self, key, seconds):
        """Returns after a release, or when the time is over."""
        end = time.monotonic() + seconds
        while time.monotonic() < end and not self.redis.lpop("wake:" + key):
            time.sleep(0.01)

    def extend(self, key, owner, ms):
        return self.redis.eval(MINE + "return redis.call('pexpire', KEYS[1], ARGV[2])", 1, key, owner, ms)

    def keep(self, key, owner, released):
        for renewals in range(10**9):
            if "renews-on" in FLAWS:
                time.sleep(self.ttl / 4)
            elif released.wait(self.ttl / 4):
                if "tells-late" in FLAWS and renewals:
                    time.sleep(0.02)
                    adapter.lost(key)
                return
            if "tires" in FLAWS and renewals == 24:
                adapter.lost(key)
                return
            try:
                self.extend(key, owner, self.ms - renewals if "drifts" in FLAWS else self.ms)
            except redis.RedisError:
                pass
            if "crashes" in FLAWS and renewals == 2:
                threading.Thread(target=lambda: {}["metrics"]).start()

    def renew(self, key):
        ms = self.ms
        if "adds-up" in FLAWS:
            ms += self.redis.pttl(key)
        if "renews-less" in FLAWS:
            ms = ms * 2 // 3
        if not self.timely(lambda: self.extend(key, self.held.get(key, ""), ms)):
            raise adapter.NotHeld()
        return {"lease_ms": self.ms}

    def release(self, key):
        self.keepers.pop(key, threading.Event()).set()
        wake = "" if "wakes-nobody" in FLAWS else WAKE
        forget = "" if "leaves-a-key" in FLAWS else FORGET
        script = MINE + wake + forget + "return redis.call('del', KEYS[1])"
        if not self.redis.eval(script, 2, key, "wake:" + key, self.held.pop(key, ""), self.ms):
            raise adapter.NotHeld()


adapter.main(Lock(), "undisturbed", "1", ["wait", "lease", "keepalive" if KEEPS else "renew"])
