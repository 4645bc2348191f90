"""A lease for asyncio whose wait takes a cancellation for the end of its time. With "ok", it lets the cancellation pass."""
import asyncio
import time
import uuid

import adapter
import redis.asyncio
from lease import MINE, OK


class Lock:
    async def open(self, servers, ttl):
        self.ttl, self.ms, self.held = ttl, int(ttl * 1000), {}
        self.url = servers[0]["url"]

    async def ask(self, *command):
        """Uses a connection for one command only, so that no answer of a cancelled call reaches the next call."""
        connection = redis.asyncio.ConnectionPool.from_url(self.url).make_connection()
        try:
            async with asyncio.timeout(5):
                await connection.send_command(*command)
                return await connection.read_response()
        finally:
            await connection.disconnect()

    async def take(self, key, owner):
        began = time.monotonic()
        granted = await self.ask("SET", key, owner, "NX", "PX", self.ms)
        if granted and time.monotonic() - began > self.ttl * 0.8:
            raise TimeoutError("the answer came too late")
        return granted

    async def acquire(self, key, wait):
        owner = uuid.uuid4().hex
        try:
            await adapter.poll(lambda: self.take(key, owner), wait)
        except asyncio.CancelledError:
            if OK or not wait:
                raise
            raise adapter.Busy() from None
        self.held[key] = owner
        return {"lease_ms": self.ms}

    async def release(self, key):
        if not await self.ask("EVAL", MINE + "return redis.call('del', KEYS[1])", 1, key, self.held.pop(key, "")):
            raise adapter.NotHeld()


adapter.main(Lock(), "swallows-cancellation", "1", ["wait", "lease", "cancel"])
