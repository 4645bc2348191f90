"""redis-py's Lock on one server, Sentinels or a cluster. It refuses late grants, so that it can pass.
With "pinned", it asks the Sentinels only once, and so never follows a failover."""
import sys
import time
from urllib.parse import urlparse

import adapter
import redis
import redis.cluster
import redis.sentinel


def connect(servers):
    def addresses(software):
        urls = [urlparse(s["url"]) for s in servers if s["software"] == software]
        return [(url.hostname, url.port) for url in urls]

    if addresses("redis-sentinel"):
        sentinels = redis.sentinel.Sentinel(addresses("redis-sentinel"), socket_timeout=2)
        group = servers[-1]["group"]
        if "pinned" in sys.argv:
            return redis.Redis(*sentinels.discover_master(group), socket_timeout=2)
        return sentinels.master_for(group)
    if addresses("redis-cluster"):
        members = [redis.cluster.ClusterNode(*a) for a in addresses("redis-cluster")]
        return redis.RedisCluster(startup_nodes=members, socket_timeout=2)
    return redis.Redis.from_url(servers[0]["url"], socket_timeout=2)


class Lock:
    def open(self, servers, ttl):
        self.ttl, self.held = ttl, {}
        self.redis = connect(servers)
        self.redis.ping()

    def acquire(self, key, wait):
        lock = self.redis.lock(key, timeout=self.ttl)
        adapter.poll(lambda: lock.acquire(blocking=False), wait)
        if time.monotonic() - adapter.current.tried > self.ttl * 0.8:
            raise TimeoutError("the answer came too late")
        self.held[key] = lock
        return {"lease_ms": int(self.ttl * 1000)}

    def release(self, key):
        try:
            self.held.pop(key).release()
        except (KeyError, redis.exceptions.LockError) as e:
            raise adapter.NotHeld(repr(e)) from e


adapter.main(Lock(), "redis-py", redis.__version__, ["wait", "lease"])
