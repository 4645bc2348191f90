"""Tests pottery's Redlock on one or more Redis servers. Each thread reuses a Redlock of its own.

With the argument block, a wait may have no limit.
"""

from __future__ import annotations

import math
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from importlib.metadata import version

import adapter
from pottery import ExtendUnlockedLock, Redlock, ReleaseUnlockedLock, TooManyExtensions
from redis import Redis

BLOCK = "block" in sys.argv[1:]
VERSION = version("pottery")
COUNTS_SECONDS = int(VERSION.split(".")[0]) >= 3  # earlier leases are in milliseconds


class Locks:
    def open(self, servers: list[dict[str, str]], ttl: float) -> None:
        self.lease_ms = int(ttl * 1000)
        self.lease = ttl if COUNTS_SECONDS else self.lease_ms
        self.masters = {Redis.from_url(server["url"]) for server in servers}

    def lock(self, key: str) -> Redlock:
        return adapter.reuse(key, lambda: Redlock(key=key, masters=self.masters, auto_release_time=self.lease))

    def acquire(self, key: str, wait: float) -> dict[str, int]:
        if wait == math.inf:
            self.lock(key).__enter__()  # with lock:
        elif not self.lock(key).acquire(blocking=wait > 0, timeout=wait or -1):
            raise adapter.Busy("held by another")
        return {"lease_ms": self.lease_ms}

    def check(self, key: str) -> bool:
        return bool(self.lock(key).locked())

    def renew(self, key: str) -> dict[str, int]:
        with refusals():
            self.lock(key).extend()
        return {"lease_ms": self.lease_ms}

    def release(self, key: str) -> None:
        with refusals():
            if BLOCK:
                self.lock(key).__exit__(None, None, None)
            else:
                self.lock(key).release()


@contextmanager
def refusals() -> Iterator[None]:
    """Raises NotHeld if a call was certainly refused."""
    try:
        yield
    except (ExtendUnlockedLock, ReleaseUnlockedLock, TooManyExtensions) as e:
        if getattr(e, "redis_errors", None) or getattr(e, "_redis_errors", None):
            raise  # a server that did not answer may have obeyed
        raise adapter.NotHeld(type(e).__name__) from e


capabilities = ["wait", "lease", "renew", "check", "actors", "confirms"]
if BLOCK:
    capabilities.append("block")
adapter.main(Locks(), "pottery", VERSION, capabilities)
