"""Tests pottery's AIORedlock on one or more Redis servers. Each task reuses an AIORedlock of its own.

With the argument block, a wait may have no limit.
"""

from __future__ import annotations

import math
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from importlib.metadata import version

import adapter
from pottery import (
    AIORedlock,
    ExtendUnlockedLock,
    ReleaseUnlockedLock,
    TooManyExtensions,
)
from redis.asyncio import Redis

BLOCK = "block" in sys.argv[1:]


class Locks:
    async def open(self, servers: list[dict[str, str]], ttl: float) -> None:
        self.ttl = ttl
        self.masters = {Redis.from_url(server["url"]) for server in servers}

    def lock(self, key: str) -> AIORedlock:
        return adapter.reuse(key, lambda: AIORedlock(key=key, masters=self.masters, auto_release_time=self.ttl))

    async def acquire(self, key: str, wait: float) -> dict[str, int]:
        if wait == math.inf:
            await self.lock(key).__aenter__()  # async with lock:
        elif not await self.lock(key).acquire(blocking=wait > 0, timeout=wait or -1):
            raise adapter.Busy("held by another")
        return {"lease_ms": int(self.ttl * 1000)}

    async def check(self, key: str) -> bool:
        return bool(await self.lock(key).locked())

    async def renew(self, key: str) -> dict[str, int]:
        with refusals():
            await self.lock(key).extend()
        return {"lease_ms": int(self.ttl * 1000)}

    async def release(self, key: str) -> None:
        lock = self.lock(key)
        with refusals():
            await (lock.__aexit__(None, None, None) if BLOCK else lock.release())


@contextmanager
def refusals() -> Iterator[None]:
    """Raises NotHeld if a call was certainly refused."""
    try:
        yield
    except (ExtendUnlockedLock, ReleaseUnlockedLock, TooManyExtensions) as e:
        if getattr(e, "redis_errors", None):
            raise  # a server that did not answer may have obeyed
        raise adapter.NotHeld(type(e).__name__) from e


capabilities = ["wait", "lease", "renew", "check", "actors", "cancel", "confirms"]
if BLOCK:
    capabilities.append("block")
adapter.main(Locks(), "pottery-asyncio", version("pottery"), capabilities)
