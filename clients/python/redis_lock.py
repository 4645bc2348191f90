"""Tests redis-py's Lock, which threads share.

With the argument block, a wait may have no limit. With retry, the client repeats commands that fail.
"""

import itertools, math, sys, weakref

import redis
import redis.lock

import adapter

BLOCK = "block" in sys.argv[1:]


def retry_policy():
    if "retry" not in sys.argv[1:]:
        return {}
    if redis.VERSION < (4, 2):
        return {"retry_on_timeout": True}
    from redis.backoff import ExponentialBackoff
    from redis.retry import Retry

    return {"retry": Retry(ExponentialBackoff(), 3), "retry_on_error": [redis.ConnectionError, redis.TimeoutError]}


def replace_ttl(lock):
    lock.extend(lock.timeout, replace_ttl=True)


def add_to_ttl(lock):
    lock.reacquire()  # extend adds to what is left, and only now is that known
    lock.extend(lock.timeout / 20)


RENEWALS = [redis.lock.Lock.reacquire, add_to_ttl]
if redis.VERSION >= (3, 5):
    RENEWALS.insert(1, replace_ttl)


class Lock:
    def open(self, servers, ttl):
        self.ttl = ttl
        self.locks = weakref.WeakValueDictionary()  # by key, for as long as an actor keeps or uses one
        self.redis = redis.Redis.from_url(servers[0]["url"], socket_timeout=5, **retry_policy())

    def acquire(self, key, wait):
        lock = self.locks.setdefault(key, self.redis.lock(key, timeout=self.ttl, sleep=0.01))
        if wait == math.inf:
            lock.__enter__()  # with lock:
        elif not lock.acquire(blocking=wait > 0, blocking_timeout=wait or None):
            raise adapter.Busy("held by another")
        adapter.keep(key, (lock, itertools.cycle(RENEWALS)))
        return {"lease_ms": int(self.ttl * 1000)}

    def renew(self, key):
        lock, renewals = adapter.kept(key)
        call(next(renewals), lock)
        return {"lease_ms": int(self.ttl * 1000)}

    def release(self, key):
        lock, _ = adapter.kept(key)
        if BLOCK:
            call(lock.__exit__, None, None, None)
        else:
            call(lock.release)


def call(method, *args):
    try:
        method(*args)
    except redis.exceptions.LockError as e:
        raise adapter.NotHeld(repr(e)) from e


capabilities = ["wait", "lease", "renew", "actors", "confirms"]
if BLOCK:
    capabilities.append("block")
adapter.main(Lock(), "redis-py", redis.__version__, capabilities)
