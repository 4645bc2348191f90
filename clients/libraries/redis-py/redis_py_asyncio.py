"""Tests the Lock of redis.asyncio. With the argument block, a wait may have no limit.

Each task reuses a Lock of its own, because a Lock keeps one token for all tasks of a thread.
"""

from __future__ import annotations

import itertools
import math
import sys
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager

import adapter
import redis.asyncio
from redis.asyncio.lock import Lock
from redis.exceptions import LockError

BLOCK = "block" in sys.argv[1:]


async def replace_ttl(lock: Lock) -> None:
    await lock.extend(lock.timeout, replace_ttl=True)


async def add_to_ttl(lock: Lock) -> None:
    await lock.reacquire()  # extend adds to what is left, and only now is that known
    await lock.extend(lock.timeout / 20)


RENEWALS: list[Callable[[Lock], Awaitable[object]]] = [Lock.reacquire, replace_ttl, add_to_ttl]


class Locks:
    async def open(self, servers: list[dict[str, str]], ttl: float) -> None:
        self.ttl = ttl
        self.redis = redis.asyncio.Redis.from_url(servers[0]["url"], socket_timeout=5)

    async def acquire(self, key: str, wait: float) -> dict[str, int]:
        lock, _ = adapter.reuse(key, lambda: (self.redis.lock(key, timeout=self.ttl, sleep=0.01), itertools.cycle(RENEWALS)))
        if wait == math.inf:
            await lock.__aenter__()  # async with lock:
        elif not await lock.acquire(blocking=wait > 0, blocking_timeout=wait or None):
            raise adapter.Busy("held by another")
        return {"lease_ms": int(self.ttl * 1000)}

    async def renew(self, key: str) -> dict[str, int]:
        lock, renewals = adapter.kept(key)
        with refusals():
            await next(renewals)(lock)
        return {"lease_ms": int(self.ttl * 1000)}

    async def release(self, key: str) -> None:
        lock, _ = adapter.kept(key)
        with refusals():
            await (lock.__aexit__(None, None, None) if BLOCK else lock.release())


@contextmanager
def refusals() -> Iterator[None]:
    try:
        yield
    except LockError as e:
        raise adapter.NotHeld(repr(e)) from e


capabilities = ["wait", "lease", "renew", "actors", "cancel", "confirms"]
if BLOCK:
    capabilities.append("block")
adapter.main(Locks(), "redis-py-asyncio", redis.__version__, capabilities)
