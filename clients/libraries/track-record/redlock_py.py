"""Tests the releases of redlock-py that were written for Python 2, for the track record."""

import time
from importlib.metadata import version

import adapter
import redlock

redlock.basestring = str  # as in Python 2


class Locks:
    def open(self, servers: list[dict[str, str]], ttl: float) -> None:
        self.lease_ms = int(ttl * 1000)
        # The default of 200 ms between tries would hide an error of a hundredth of the lease.
        self.manager = redlock.Redlock([server["url"] for server in servers], retry_count=1, retry_delay=0.001)
        self.manager.quorum = int(self.manager.quorum)  # Python 2 rounds a division down
        self.held: dict[str, redlock.Lock] = {}

    def acquire(self, key: str, wait: float) -> dict[str, int]:
        began = time.monotonic()
        lock = self.manager.lock(key, self.lease_ms)
        if not lock:
            raise adapter.Busy("no majority")
        self.held[key] = lock
        took_ms = (time.monotonic() - began) * 1000  # validity counts from the answer, valid_ms from the request
        return {"lease_ms": self.lease_ms, "valid_ms": int(took_ms + lock.validity)}

    def release(self, key: str) -> None:
        if key not in self.held:
            raise adapter.NotHeld("never acquired")
        self.manager.unlock(self.held.pop(key))


adapter.main(Locks(), "redlock-py", version("redlock-py"), ["lease", "deadline"])
