"""Tests kazoo's locks. The argument is lock, read-write or semaphore. With a further argument block, a wait may have no limit.

Each thread reuses a lock object of its own. As the manual advises, holders stop when the connection is suspended or lost.
"""

from __future__ import annotations

import math
import sys
import threading
from collections.abc import Callable
from urllib.parse import quote, urlsplit

import adapter
from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import LockTimeout
from kazoo.recipe.lock import Lock, Semaphore
from kazoo.version import __version__

KIND = sys.argv[1]
BLOCK = "block" in sys.argv[2:]
PERMITS = 2 if KIND == "semaphore" else 0


def path(key: str) -> str:
    return "/" + quote(key, safe="")


class Locks:
    def open(self, servers: list[dict[str, str]], ttl: float) -> None:
        self.ttl = ttl
        self.untold: set[tuple[str, str | None]] = set()  # holders that know of no loss
        self.telling = threading.RLock()
        hosts = ",".join(urlsplit(server["url"]).netloc for server in servers)
        self.zk = KazooClient(hosts, timeout=ttl)
        self.zk.add_listener(self.changed)
        self.zk.start()

    def changed(self, state: str) -> None:
        with self.telling:
            while state != KazooState.CONNECTED and self.untold:
                key, actor = self.untold.pop()
                adapter.lost(key, actor)

    def acquire(self, key: str, wait: float) -> dict[str, int]:
        if KIND == "semaphore":
            return self.take(key, "permit", lambda: self.zk.Semaphore(path(key), max_leases=PERMITS), wait)
        recipe = self.zk.WriteLock if KIND == "read-write" else self.zk.Lock
        return self.take(key, "write", lambda: recipe(path(key)), wait)

    def acquire_shared(self, key: str, wait: float) -> dict[str, int]:
        return self.take(key, "read", lambda: self.zk.ReadLock(path(key)), wait)

    def take(self, key: str, mode: str, make: Callable[[], Lock | Semaphore], wait: float) -> dict[str, int]:
        lock, last_mode = adapter.reuse(key, lambda: (make(), mode))
        if lock.is_acquired or mode != last_mode:  # the manual says that an object blocks until it is released
            lock, _ = adapter.keep(key, (make(), mode))
        try:
            if wait == math.inf:
                lock.__enter__()  # with lock:
            elif not lock.acquire(blocking=wait > 0, timeout=wait or None):
                raise adapter.Busy("held by another")
        except LockTimeout as e:
            raise adapter.Busy(repr(e)) from e
        with self.telling:
            self.untold.add((key, adapter.actor()))
            self.changed(self.zk.state)  # the listener may have run just before
        return {"lease_ms": int(self.ttl * 1000)}

    def release(self, key: str) -> None:
        with self.telling:
            self.untold.discard((key, adapter.actor()))
        lock, _ = adapter.kept(key)
        if BLOCK and lock.is_acquired:
            lock.__exit__(None, None, None)
        elif not lock.release():
            raise adapter.NotHeld()

    def close(self) -> None:
        self.zk.stop()


capabilities = ["wait", "lease", "keepalive", "lost", "actors"]
if BLOCK:
    capabilities.append("block")
if KIND == "read-write":
    capabilities.append("shared")
adapter.main(Locks(), "kazoo-" + KIND, __version__, capabilities, PERMITS)
