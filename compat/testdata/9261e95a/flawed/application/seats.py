"""An application with two routes. One has a race: it counts the bookings of a show, and then adds one."""

import os
import socket
import sys
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def redis(*words):
    with socket.create_connection(tuple(sys.argv[1:])) as server, server.makefile() as answer:
        server.sendall((f"*{len(words)}\r\n" + "".join(f"${len(w)}\r\n{w}\r\n" for w in words)).encode())
        line = answer.readline()
        return answer.readline() if line[0] == "$" else line[1:]


def add_show():
    show = str(uuid.uuid4())
    redis("SET", f"seats:{show}", "1")
    return 201, show


def book(show):
    seats = int(redis("GET", f"seats:{show}"))
    booked = int(redis("LLEN", f"bookings:{show}"))
    if booked >= seats:
        return 409, "sold out"
    redis("RPUSH", f"bookings:{show}", "ada")
    return 201, "booked"


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        status, body = add_show() if self.path == "/shows" else book(self.path.split("/")[2])
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body.encode())


ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
