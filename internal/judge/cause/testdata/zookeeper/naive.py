"""Locks on ZooKeeper that handle no error. The arguments add flaws."""
import sys
from urllib.parse import quote

import adapter
from kazoo.client import KazooClient
from kazoo.exceptions import NodeExistsError, NoNodeError

FLAWS = sys.argv[1:]


class Lock:
    def open(self, servers, ttl):
        self.ttl, self.held = ttl, {}
        self.zk = KazooClient(",".join(s["url"].split("//")[-1] for s in servers), timeout=ttl)
        self.zk.start()

    def acquire(self, key, wait):
        take = self.create if "fixed-path" in FLAWS else self.queue
        self.held[key] = take("/" + quote(key, safe=""))
        return {"lease_ms": int(self.ttl * 1000)}

    def create(self, path):
        try:
            return self.zk.create(path, ephemeral=True)
        except NodeExistsError:
            raise adapter.Busy()

    def queue(self, path):
        node = self.zk.create(path + "/n-", ephemeral="persistent" not in FLAWS, sequence=True, makepath=True)
        if node.endswith(min(self.zk.get_children(path))):
            return node
        if "stays" not in FLAWS:
            self.zk.delete(node)
        raise adapter.Busy()

    def release(self, key):
        try:
            self.zk.delete(self.held.pop(key))
        except (KeyError, NoNodeError):
            raise adapter.NotHeld()


adapter.main(Lock(), "naive", "1", ["lease", "keepalive"])
