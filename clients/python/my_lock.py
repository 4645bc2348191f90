"""A correct lock on etcd, for `lockcheck run`. Replace the three methods with calls of your own lock."""

from __future__ import annotations

import base64
import http.client
import json
import math
import time
from typing import Any

import adapter


class Lock:
    def open(self, servers: list[dict[str, str]], ttl: float) -> None:
        """Connects to the servers of `backend` in lockcheck.yaml. ttl is the lease to request, in seconds."""
        self.url, self.ttl = servers[0]["url"], math.ceil(ttl)

    def acquire(self, key: str, wait: float) -> dict[str, int]:
        """Tries once. Busy means "certainly not granted"; after any other exception, nobody knows."""
        asked = time.monotonic()
        lease = etcd(self.url, "lease/grant", TTL=self.ttl)["ID"]
        put = {"request_put": {"key": encode(key), "lease": lease}}
        answer = etcd(self.url, "kv/txn", compare=[created(key, 0)], success=[put])
        if not answer.get("succeeded"):
            raise adapter.Busy("held by another")
        if time.monotonic() - asked >= self.ttl:
            raise TimeoutError("the lease was over when the answer came")
        token = adapter.keep(key, int(answer["header"]["revision"]))  # keep your library's lock object instead
        return {"token": token, "lease_ms": self.ttl * 1000}

    def release(self, key: str) -> None:
        """NotHeld means "certainly not held". Let a second release reach your library too."""
        mine = [created(key, adapter.kept(key))]  # with mine = [], this deletes anybody's lock
        delete = {"request_delete_range": {"key": encode(key)}}
        if not etcd(self.url, "kv/txn", compare=mine, success=[delete]).get("succeeded"):
            raise adapter.NotHeld("the lease has ended")


# These three functions stand in for a library.


def created(key: str, revision: int) -> dict[str, object]:
    """Returns the condition that key was created at revision. 0 means that it does not exist."""
    return {"key": encode(key), "target": "CREATE", "create_revision": revision}


def encode(key: str) -> str:
    return base64.b64encode(key.encode()).decode()


def etcd(url: str, call: str, **request: object) -> Any:
    connection = http.client.HTTPConnection(url.split("/")[2], timeout=5)
    try:
        connection.request("POST", "/v3/" + call, json.dumps(request).encode())
        answer = connection.getresponse()
        if answer.status != 200:
            raise ConnectionError(answer.read().decode())
        return json.load(answer)
    finally:
        connection.close()


# The list says what the lock can do. Remove "token" if yours has no fencing token.
# "actors": threads call these methods at the same time; keep and kept are for one thread.
# "confirms": release fails if the lock was gone. Add "keepalive" if it renews its lease by itself.
# Use a library as its manual does: add "wait" and "block" for its own ways to wait, and call
# adapter.reuse if its lock objects can be reused. For asyncio, write async def, and add "cancel". There is more:
# https://github.com/lockcheck/lockcheck/blob/main/docs/client-protocol.md#capabilities
adapter.main(Lock(), "my-lock", "1", ["lease", "token", "actors", "confirms"])
