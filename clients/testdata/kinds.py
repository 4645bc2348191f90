"""The scripted lock of TestLibrariesServeAllKinds."""

import threading

import adapter


class Lock:
    def open(self, servers, ttl):
        self.released, self.threads = threading.Event(), {}

    def acquire(self, key, wait):
        thread = threading.current_thread()
        assert self.threads.setdefault(adapter.actor(), thread) is thread
        assert len(set(self.threads.values())) == len(self.threads)
        if wait and not self.released.wait(wait):
            raise adapter.Busy()
        if key == "doomed":
            threading.Thread(target=adapter.lost, args=(key, adapter.actor())).start()
        return {"token": 2 if wait else 1}

    def acquire_shared(self, key, wait):
        return {"token": 3}

    def release(self, key):
        self.released.set()

    def close(self):
        print("closed")


adapter.main(Lock(), "kinds", "1", ["wait", "token", "lost", "reentrant", "actors", "shared", "shutdown"])
