"""A lease that renews in the background, with one flaw that only a mishap shows. The argument names it: see FLAWS.
With "ok" it has none, and with "stays" it has none but keeps every process alive, as a pool of threads does."""
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

import adapter
import redis
from lease import MINE, Lease

FLAWS = {
    "outlives-main": "its renewal thread is no daemon",
    "renews-evicted": "a renewal on request sets the key again if it is missing",
    "recreates-evicted": "a renewal in the background does that",
    "confirms-evicted": "a release takes a missing key for a success",
    "errors-drain-pool": "an error of the server keeps a place in its pool",
}
(FLAW,) = sys.argv[1:]
if FLAW not in (*FLAWS, "ok", "stays"):
    sys.exit(f"unknown flaw {FLAW}")

EXTEND = MINE + "return redis.call('pexpire', KEYS[1], ARGV[2])"
RESTORE = "redis.call('set', KEYS[1], ARGV[1], 'nx', 'px', ARGV[2]) " + EXTEND
DELETE = MINE + "return redis.call('del', KEYS[1])"
DELETE_IF_THERE = "if redis.call('exists', KEYS[1]) == 0 then return 1 end " + DELETE


class Lock(Lease):
    def open(self, servers: list[dict[str, str]], ttl: float) -> None:
        super().open(servers, ttl)
        self.pool = threading.Semaphore(8)
        if FLAW == "stays":
            threading.Thread(target=threading.Event().wait, daemon=False).start()

    def timely(self, call: Callable[[], Any]) -> Any:
        if not self.pool.acquire(blocking=False):
            raise redis.ConnectionError("no connection is left in the pool")
        leaked = False
        try:
            return super().timely(call)
        except redis.ResponseError:
            leaked = FLAW == "errors-drain-pool"
            raise
        finally:
            if not leaked:
                self.pool.release()

    def granted(self, key: str, owner: str) -> dict[str, int]:
        grant = super().granted(key, owner)
        self.since = time.monotonic()
        threading.Thread(target=self.watch, args=(key, owner), daemon=FLAW not in ("outlives-main", "stays")).start()
        return grant

    def is_recent(self, renewed: float) -> bool:
        """Reports whether a lease must still last. The flaws restore no later one, so that only an eviction shows them."""
        return time.monotonic() - renewed < self.ttl * 0.8

    def watch(self, key: str, owner: str) -> None:
        renewed = time.monotonic()
        while True:
            time.sleep(self.ttl / 4)
            asked = time.monotonic()
            script = RESTORE if FLAW == "recreates-evicted" and self.is_recent(renewed) else EXTEND
            try:
                if self.held.get((None, key)) != owner or not self.redis.eval(script, 1, key, owner, self.ms):
                    return
                renewed = asked
            except redis.RedisError:
                pass

    def renew(self, key: str) -> dict[str, int]:
        if FLAW == "renews-evicted" and (None, key) in self.held and self.is_recent(self.since):
            self.redis.eval(RESTORE, 1, key, self.held[None, key], self.ms)
        return super().renew(key)

    def release(self, key: str) -> None:
        owner = self.held.pop((None, key), None)
        script = DELETE_IF_THERE if FLAW == "confirms-evicted" else DELETE
        if owner is None or not self.redis.eval(script, 1, key, owner):
            raise adapter.NotHeld()


adapter.main(Lock(), "mishaps", "1", ["wait", "lease", "renew", "keepalive", "confirms"])
