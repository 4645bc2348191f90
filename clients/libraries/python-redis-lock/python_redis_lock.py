"""Tests the Lock of python-redis-lock. With the argument auto-renewal, a thread renews its lease."""

from __future__ import annotations

import math
import sys
import time
from collections.abc import Callable
from importlib.metadata import version

import adapter
from redis import Redis
from redis_lock import Lock, NotAcquired

AUTO_RENEWAL = "auto-renewal" in sys.argv[1:]


class Locks:
    def open(self, servers: list[dict[str, str]], ttl: float) -> None:
        self.expire = math.ceil(ttl)
        self.redis = Redis.from_url(servers[0]["url"])
        self.held: dict[tuple[str, str | None], Lock] = {}  # by key and actor

    def acquire(self, key: str, wait: float) -> dict[str, int]:
        lock = Lock(self.redis, key, expire=self.expire, auto_renewal=AUTO_RENEWAL)
        end = time.monotonic() + wait

        def attempt() -> bool:
            # The library waits only for whole seconds, up to a lease. Single tries fill the rest.
            seconds = min(int(end - time.monotonic()), self.expire)
            if seconds > 0:
                return bool(lock.acquire(timeout=seconds))
            return bool(lock.acquire(blocking=False))

        adapter.poll(attempt, wait)
        self.held[key, adapter.actor()] = lock
        return {"lease_ms": self.expire * 1000}

    def check(self, key: str) -> bool:
        lock = self.held.get((key, adapter.actor()))
        return lock is not None and bool(lock.get_owner_id() == lock.id)

    def renew(self, key: str) -> dict[str, int]:
        call(Lock.extend, self.held.get((key, adapter.actor())))
        return {"lease_ms": self.expire * 1000}

    def release(self, key: str) -> None:
        lock = self.held.pop((key, adapter.actor()), None)
        call(Lock.release, lock)


def call(method: Callable[[Lock], None], lock: Lock | None) -> None:
    """Calls a method of a lock, and raises NotHeld if that was refused."""
    if lock is None:
        raise adapter.NotHeld("never acquired")
    try:
        method(lock)
    except NotAcquired as e:
        raise adapter.NotHeld(repr(e)) from e


name = "python-redis-lock"
capabilities = ["wait", "lease", "renew", "check", "actors"]
if AUTO_RENEWAL:
    name += "-auto-renewal"
    capabilities.append("keepalive")
adapter.main(Locks(), name, version("python-redis-lock"), capabilities)
