"""A lock for asyncio that follows the script of TestKitsCancelTheCaller. The key "swallows" hides a cancellation."""

import asyncio
import contextlib
import math

import adapter


class Lock:
    async def open(self, servers, ttl):
        self.tasks = {}

    async def acquire(self, key, wait):
        assert self.tasks.setdefault(adapter.actor(), asyncio.current_task()) is asyncio.current_task()
        if key == "waits":
            adapter.lost(key)
            await adapter.poll(lambda: asyncio.sleep(0, False), wait)
        if key == "yields":
            await asyncio.sleep(0)
        if key == "swallows":
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.sleep(0)
        return {"token": 1 if wait == math.inf else 0}

    async def close(self):
        adapter.lost("close", "A")
        await asyncio.Event().wait()


adapter.main(Lock(), "tasks", "1", ["wait", "block", "cancel", "actors", "lost"])
