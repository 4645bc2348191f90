"""Tests pottery's Redlock on one or more Redis servers."""

from __future__ import annotations

from collections.abc import Callable
from importlib.metadata import version

import adapter
from pottery import ExtendUnlockedLock, Redlock, ReleaseUnlockedLock, TooManyExtensions
from redis import Redis

VERSION = version("pottery")
COUNTS_SECONDS = int(VERSION.split(".")[0]) >= 3  # earlier leases are in milliseconds


class Locks:
    def open(self, servers: list[dict[str, str]], ttl: float) -> None:
        self.lease_ms = int(ttl * 1000)
        self.lease = ttl if COUNTS_SECONDS else self.lease_ms
        self.masters = {Redis.from_url(server["url"]) for server in servers}
        self.held: dict[tuple[str, str | None], Redlock] = {}  # by key and actor

    def acquire(self, key: str, wait: float) -> dict[str, int]:
        lock = Redlock(key=key, masters=self.masters, auto_release_time=self.lease)
        if not lock.acquire(blocking=wait > 0, timeout=wait or -1):
            raise adapter.Busy("held by another")
        self.held[key, adapter.actor()] = lock
        return {"lease_ms": self.lease_ms}

    def check(self, key: str) -> bool:
        lock = self.held.get((key, adapter.actor()))
        return lock is not None and bool(lock.locked())

    def renew(self, key: str) -> dict[str, int]:
        call(Redlock.extend, self.held.get((key, adapter.actor())))
        return {"lease_ms": self.lease_ms}

    def release(self, key: str) -> None:
        lock = self.held.pop((key, adapter.actor()), None)
        call(Redlock.release, lock)


def call(method: Callable[[Redlock], None], lock: Redlock | None) -> None:
    """Calls a method of a lock, and raises NotHeld if that was certainly refused."""
    if lock is None:
        raise adapter.NotHeld("never acquired")
    try:
        method(lock)
    except (ExtendUnlockedLock, ReleaseUnlockedLock, TooManyExtensions) as e:
        if getattr(e, "redis_errors", None) or getattr(e, "_redis_errors", None):
            raise  # a server that did not answer may have obeyed
        raise adapter.NotHeld(type(e).__name__) from e


adapter.main(Locks(), "pottery", VERSION, ["wait", "lease", "renew", "check", "actors"])
