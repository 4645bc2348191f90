"""A service with one race: it counts the bookings, and then adds one."""

import os
import socket
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def redis(*words):
    with socket.create_connection(tuple(sys.argv[1:])) as server, server.makefile() as answer:
        server.sendall((f"*{len(words)}\r\n" + "".join(f"${len(w)}\r\n{w}\r\n" for w in words)).encode())
        line = answer.readline()
        return int(answer.readline() if line[0] == "$" else line[1:])


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        free = redis("GET", "seats") > redis("LLEN", "bookings")
        if free:
            redis("RPUSH", "bookings", self.headers["X-Guest"])
        self.send_response(201 if free else 409)
        self.end_headers()


ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
