"""A lease that does not compare the owner while its own clock says that the lease lasts. A failover breaks that
assumption. The argument names the careless call: renew or release."""
import sys
import time

import adapter
from lease import Lease


class Lock(Lease):
    ends = 0

    def granted(self, key, owner):
        self.ends = time.monotonic() + self.ttl * 0.9
        return super().granted(key, owner)

    def trusts(self, call, key):
        return call in sys.argv and (None, key) in self.held and time.monotonic() < self.ends

    def renew(self, key):
        if self.trusts("renew", key) and self.redis.pexpire(key, self.ms):
            return {"lease_ms": self.ms}
        return super().renew(key)

    def release(self, key):
        if self.trusts("release", key) and self.redis.delete(key):
            del self.held[None, key]
        else:
            super().release(key)


adapter.main(Lock(), "trusts-its-lease", "1", ["wait", "lease", "renew"])
