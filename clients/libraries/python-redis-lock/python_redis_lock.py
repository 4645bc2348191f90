"""Tests the Lock of python-redis-lock. Its arguments choose the options:

auto-renewal  a thread renews the lease
no-expiry     the lock has no lease
block         a wait may have no limit
reuse         each thread uses one Lock for all its acquires of a key
"""

from __future__ import annotations

import itertools
import math
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from importlib.metadata import version

import adapter
from redis import Redis
from redis_lock import Lock, NotAcquired

AUTO_RENEWAL = "auto-renewal" in sys.argv[1:]
EXPIRES = "no-expiry" not in sys.argv[1:]
BLOCK = "block" in sys.argv[1:]
REUSE = "reuse" in sys.argv[1:]


class Locks:
    def open(self, servers: list[dict[str, str]], ttl: float) -> None:
        self.seconds = math.ceil(ttl)
        self.grant = {"lease_ms": self.seconds * 1000} if EXPIRES else {}
        self.redis = Redis.from_url(servers[0]["url"])

    def new_lock(self, key: str) -> tuple[Lock, Iterator[int | None]]:
        """Returns a Lock, and the arguments that its renewals take in turn."""
        lock = Lock(self.redis, key, expire=self.seconds if EXPIRES else None, auto_renewal=AUTO_RENEWAL)
        return lock, itertools.cycle([None, self.seconds])

    def acquire(self, key: str, wait: float) -> dict[str, int]:
        lock, renewals = adapter.reuse(key, lambda: self.new_lock(key)) if REUSE else self.new_lock(key)
        end = time.monotonic() + wait

        def attempt() -> bool:
            # The library waits only for whole seconds, up to a lease. Single tries fill the rest.
            seconds = min(int(end - time.monotonic()), self.seconds)
            if seconds > 0:
                return bool(lock.acquire(timeout=seconds))
            return bool(lock.acquire(blocking=False))

        if wait == math.inf:
            lock.__enter__()  # with lock:
        else:
            adapter.poll(attempt, wait)
        adapter.keep(key, (lock, renewals))
        return self.grant

    def check(self, key: str) -> bool:
        try:
            lock, _ = adapter.kept(key)
        except adapter.NotHeld:
            return False
        return bool(lock.get_owner_id() == lock.id)

    def renew(self, key: str) -> dict[str, int]:
        lock, renewals = adapter.kept(key)
        with refusals():
            lock.extend(expire=next(renewals))
        return self.grant

    def release(self, key: str) -> None:
        lock, _ = adapter.kept(key)
        with refusals():
            if BLOCK:
                lock.__exit__(None, None, None)
            else:
                lock.release()


@contextmanager
def refusals() -> Iterator[None]:
    try:
        yield
    except NotAcquired as e:
        raise adapter.NotHeld(repr(e)) from e


name = "python-redis-lock"
capabilities = ["wait", "check", "actors", "confirms"]
if EXPIRES:
    capabilities += ["lease", "renew"]
if BLOCK:
    capabilities.append("block")
if AUTO_RENEWAL:
    name += "-auto-renewal"
    capabilities.append("keepalive")
adapter.main(Locks(), name, version("python-redis-lock"), capabilities)
