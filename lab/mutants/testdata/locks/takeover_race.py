"""Extra-Chill/data-machine#3072: an expired row is taken over by delete, then insert.

A dies and its row expires. B and C both read it as expired. B deletes it and inserts its own.
C deletes by name, which hits B's row, and inserts its own. B and C both hold the lock.
Twin (argument ok): removes only the row that it read.
"""

import hashlib
import secrets
import socket
import struct
import sys
import time
import urllib.parse

import adapter

OK = "ok" in sys.argv[1:]


class Maria:
    """Just enough of the wire protocol: short queries, short values, a new connection after an error."""

    def __init__(self, url):
        self.url, self.sock = urllib.parse.urlparse(url), None

    def put(self, number, data):
        self.sock.sendall(struct.pack("<I", len(data) | number << 24) + data)

    def get(self):
        data = self.file.read(int.from_bytes(self.file.read(4)[:3], "little"))
        if not data or data[0] == 255:
            raise ConnectionError(data[3:] or "closed")
        return data

    def connect(self):
        u, sha = self.url, lambda b: hashlib.sha1(b).digest()
        self.sock = socket.create_connection((u.hostname, u.port), 60)
        self.file = self.sock.makefile("rb")
        hello, proof = self.get().split(b"\0", 1)[1], b""
        if u.password:
            once = sha(u.password.encode())
            proof = bytes(a ^ b for a, b in zip(once, sha(hello[4:12] + hello[31:43] + sha(once))))
        self.put(1, struct.pack("<IIB23x", 0x8209, 1 << 24, 33)
                 + b"%s\0%c%s%s\0" % (u.username.encode(), len(proof), proof, u.path[1:].encode()))
        self.get()

    def __call__(self, text, *args):
        """Returns the number of changed rows, or the first column of each row."""
        try:
            if not self.sock:
                self.connect()
            self.put(0, b"\3" + (text % tuple(map(repr, args))).encode())
            head, rows = self.get(), []
            if head[0] == 0:
                return head[1]
            while self.get()[0] != 254:
                pass
            while (row := self.get())[0] != 254:
                rows.append(row[1:1 + row[0]].decode())
            return rows
        except OSError:
            self.sock = self.file = None
            raise


class Lock:
    def open(self, servers, ttl):
        self.sql, self.ms, self.mine = Maria(servers[0]["url"]), int(ttl * 1000), {}
        self.sql("CREATE TABLE IF NOT EXISTS n04 (name varbinary(700) PRIMARY KEY, mark char(16), ends datetime(6))")

    def acquire(self, key, wait):
        began, mark = time.monotonic(), secrets.token_hex(8)
        for seen in self.sql("SELECT IF(ends < NOW(6), mark, 'live') FROM n04 WHERE name = %s", key):
            if seen == "live":
                raise adapter.Busy("taken")
            if OK:
                self.sql("DELETE FROM n04 WHERE name = %s AND mark = %s", key, seen)
            else:
                self.sql("DELETE FROM n04 WHERE name = %s", key)  # the flaw
        if not self.sql("INSERT IGNORE n04 VALUES (%s, %s, NOW(6) + INTERVAL %s MICROSECOND)", key, mark, self.ms * 1000):
            raise adapter.Busy("taken")
        if (time.monotonic() - began) * 1000 >= self.ms:
            raise TimeoutError("the lease was over when the answer came")
        self.mine[key] = mark
        return {"lease_ms": self.ms}

    def release(self, key):
        if not self.sql("DELETE FROM n04 WHERE name = %s AND mark = %s", key, self.mine.pop(key, "")):
            raise adapter.NotHeld("not mine")


if __name__ == "__main__":
    adapter.main(Lock(), "takeover_race", "1", ["lease"])
