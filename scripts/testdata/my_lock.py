"""A correct lock on Redis, for scripts/bench-gate."""

import secrets
import time
from typing import Any

import adapter
import redis

DELETE_OWN = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"


class Lock:
    def open(self, servers: list[dict[str, str]], ttl: float) -> None:
        self.redis: Any = redis.Redis.from_url(servers[0]["url"])
        self.ttl, self.owner = int(ttl * 1000), secrets.token_hex(8)

    def acquire(self, key: str, wait: float) -> dict[str, int]:
        asked = time.monotonic()
        if not self.redis.set(key, self.owner, nx=True, px=self.ttl):
            raise adapter.Busy("held by another")
        if time.monotonic() - asked > self.ttl / 1000:
            raise TimeoutError("the answer took as long as the lease")
        return {"lease_ms": self.ttl}

    def release(self, key: str) -> None:
        if not self.redis.eval(DELETE_OWN, 1, key, self.owner):
            raise adapter.NotHeld("the key is gone")


adapter.main(Lock(), "my-lock", "1", ["lease"])
