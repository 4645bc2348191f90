"""Tests the class Lock of redis-py 2, for the track record. By default, redis-py 2 uses LuaLock."""

import adapter
import redis


class Locks:
    def open(self, servers: list[dict[str, str]], ttl: float) -> None:
        self.ttl = ttl
        self.redis = redis.StrictRedis.from_url(servers[0]["url"])
        self.held: dict[str, redis.lock.Lock] = {}

    def acquire(self, key: str, wait: float) -> dict[str, int]:
        lock = self.redis.lock(key, timeout=self.ttl, lock_class=redis.lock.Lock)
        if not lock.acquire(blocking=False):
            raise adapter.Busy("held by another")
        self.held[key] = lock
        return {"lease_ms": int(self.ttl * 1000)}

    def release(self, key: str) -> None:
        try:
            self.held.pop(key).release()
        except (KeyError, redis.exceptions.LockError) as e:
            raise adapter.NotHeld(repr(e)) from e


adapter.main(Locks(), "redis-py-2", redis.__version__, ["lease"])
