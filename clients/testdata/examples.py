"""The scripted lock of TestAllKitsAnswerTheSameExamples."""

import adapter


class Lock:
    def open(self, servers, ttl):
        self.ttl = ttl
        self.held = " ".join(server["url"] for server in servers)

    def acquire(self, key, wait):
        if key == "busy":
            raise adapter.Busy()
        self.held = key
        return {"token": round(wait * 1000), "lease_ms": round(self.ttl * 1000)}

    def check(self, key):
        return key == self.held

    def release(self, key):
        raise OSError(key)


adapter.main(Lock(), "examples", "1", ["token", "lease", "check"], production_ttl_ms=30000)
