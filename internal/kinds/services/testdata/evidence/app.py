"""Races for which a report could say more than it has seen. The path names the handler."""
import hashlib
import http.server
import json
import os
import socket
import sys

import psycopg2
import psycopg2.errors

SCHEMA = """
CREATE TABLE members (id serial PRIMARY KEY, name text, team_id int, active bool);
CREATE TABLE accounts (id int PRIMARY KEY, balance int, team_id int); INSERT INTO accounts VALUES (1, 30, 1), (2, 30, 1);
CREATE TABLE teams (id int PRIMARY KEY); INSERT INTO teams VALUES (1);
CREATE TABLE tickets (id serial, seat text);
CREATE TABLE logins (id serial, name text)"""
seconds = 0  # see log_in
PAGE = "<!DOCTYPE html><html><head><title>The little shop around the corner</title></head><body>Balance: {}</body></html>"


def join(sql):
    """A name is unique among the active members of one team. SQLAlchemy writes a condition as `1 = team_id`."""
    if sql("SELECT id FROM members WHERE members.name = 'ada' AND 1 = members.team_id AND members.active"):
        return 409, ""
    sql("INSERT INTO members (name, team_id, active) VALUES ('ada', 1, true)")
    return 201, ""


def top_up(sql):
    """PostgreSQL accepts only the alias after FOR UPDATE OF."""
    balance = sql("SELECT a.balance FROM accounts a LEFT JOIN teams t ON t.id = a.team_id WHERE a.id = 1")[0]
    sql(f"UPDATE accounts SET balance = {balance + 10} WHERE id = 1")
    return 200, ""


def buy(sql):
    """The debit is right. The page then shows the current balance."""
    sql("BEGIN")
    if sql("SELECT balance FROM accounts WHERE id = 1 FOR UPDATE")[0] < 10:
        return 402, ""
    sql("UPDATE accounts SET balance = balance - 10 WHERE id = 1")
    sql("COMMIT")
    return 200, PAGE.format(sql("SELECT balance FROM accounts WHERE id = 1")[0])


def ticket(sql):
    """Like knex 0.21, it does not tell its caller that the server has rejected the commit."""
    sql("SET default_transaction_isolation = 'serializable'")
    sql("BEGIN")
    try:
        sql("SELECT count(*) FROM tickets")
        sql("INSERT INTO tickets (seat) VALUES ('any')")
    except psycopg2.errors.SerializationFailure:
        return 409, ""
    try:
        sql("COMMIT")
    except psycopg2.errors.SerializationFailure:
        pass
    return 201, ""


def debit(sql):
    """This handler and the next lack the same retry."""
    sql("BEGIN ISOLATION LEVEL SERIALIZABLE")
    balance = sql("SELECT balance FROM accounts WHERE id = 2")[0]
    sql(f"UPDATE accounts SET balance = {balance - 1} WHERE id = 2")
    sql("COMMIT")
    return 200, ""


def invite(sql):
    sql("BEGIN ISOLATION LEVEL SERIALIZABLE")
    count = sql("SELECT count(*) FROM members")[0]
    sql(f"INSERT INTO members (name) VALUES ('guest {count}')")
    sql("COMMIT")
    return 201, ""


def log_in(sql):
    """It is correct. Its token changes with the worst clock: one that stands still until two logins overlap."""
    global seconds
    with socket.socket(socket.AF_UNIX) as marker:
        try:
            marker.bind("\0" + hashlib.sha256(os.environ["DB"].encode()).hexdigest())
        except OSError:
            seconds += 1
        sql("INSERT INTO logins (name) VALUES ('ada')")
        sql("SELECT 'audit'")
    return 200, json.dumps({"token": hashlib.sha256(f"ada {seconds}".encode()).hexdigest()})


def run(handler):
    db = psycopg2.connect(os.environ["DB"])
    db.autocommit = True
    cursor = db.cursor()

    def sql(text):
        cursor.execute(text)
        return cursor.fetchone() if cursor.description else None

    try:
        return handler(sql)
    except psycopg2.errors.SerializationFailure:
        return 500, ""
    finally:
        db.close()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        status, text = run(globals()[self.path[1:]])
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


if sys.argv[1:] == ["setup"]:
    run(lambda sql: sql(SCHEMA))
else:
    http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
