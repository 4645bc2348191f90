"""An adapter to copy, together with adapter.py. Its lock is a locked file, which the
system unlocks when the process ends. Replace everything about files."""

import fcntl, os, tempfile, urllib.parse

import adapter


class Lock:
    def open(self, servers, ttl):
        # Connect to servers[0]["url"]. ttl is the lease to request, in seconds. All
        # clients connect at the same time.
        self.dir = os.path.join(tempfile.gettempdir(), "my-locks")
        os.makedirs(self.dir, exist_ok=True)

    def acquire(self, key, wait):
        # Try once. A lock with the capability "wait" waits for up to wait seconds.
        # With "block", wait may be math.inf: then enter `with lock:`, or its equivalent.
        file = open(self.path(key), "w")
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            file.close()
            raise adapter.Busy("held by another")  # certainly not granted
        adapter.keep(key, file)  # for this thread; adapter.reuse reuses an object
        return {}  # add "token", "lease_ms" and "valid_ms" if the lock has them

    def release(self, key):
        file = adapter.kept(key)  # a second release gets it too, and should reach your library
        if file.closed:
            raise adapter.NotHeld("released already")  # certainly not held
        file.close()

    def path(self, key):
        return os.path.join(self.dir, urllib.parse.quote(key, safe=""))


# What the lock can do: wait, token, lease, renew, check, lost, deadline, reentrant,
# and keepalive if it renews its lease by itself.
# Add "confirms" if release fails when the lock was gone. For asyncio, write async def, and add "cancel".
# Add "exits" if the process ends on purpose after losing a lock.
# More kinds: "actors" if threads may share this object, "shared" with a method
# acquire_shared, "shutdown" if a method close releases all locks, "durable" if grants
# survive a restart of the servers. A semaphore passes permits=N.
adapter.main(Lock(), "template", "1", [])
