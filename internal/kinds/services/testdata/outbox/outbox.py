"""Two programs: a service that checks without a lock whether to queue a mail, and the sender of those mails."""
import os
import sys
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2


def connect():
    db = psycopg2.connect(os.environ["DATABASE_URL"])
    db.autocommit = True
    return db


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        db = connect()
        sql = db.cursor()
        sql.execute("SELECT welcomed FROM users WHERE id = 1")
        if not sql.fetchone()[0]:
            sql.execute("UPDATE users SET welcomed = true WHERE id = 1")
            sql.execute("INSERT INTO outbox DEFAULT VALUES")
        db.close()
        self.send_response(204)
        self.end_headers()


def send_mails():
    sql = connect().cursor()
    while True:
        sql.execute("DELETE FROM outbox RETURNING id")
        for _ in sql.fetchall():
            urllib.request.urlopen(os.environ["API_URL"] + "/mails", b"welcome").close()
        time.sleep(0.05)


if sys.argv[1] == "sender":
    send_mails()
ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
