"""Races whose causes are easy to mistake. Most were reduced from published applications. The path names the handler.

With REPAIRED=1, the first handlers carry out a repair that lockcheck prints for them.
"""
import http.server
import os
import sys
import threading
import urllib.parse

import psycopg2

REPAIRED = bool(os.environ.get("REPAIRED"))
MYSQL = os.environ["DB"].startswith("mysql")
ID = "int AUTO_INCREMENT PRIMARY KEY" if MYSQL else "serial PRIMARY KEY"
SCHEMA = f"""
CREATE TABLE teams (id int PRIMARY KEY, credit int); INSERT INTO teams VALUES (1, 100);
CREATE TABLE owners (id int PRIMARY KEY, team int, FOREIGN KEY (team) REFERENCES teams (id)); INSERT INTO owners VALUES (1, 1), (2, 1);
CREATE TABLE invitations (id int PRIMARY KEY, status varchar(20)); INSERT INTO invitations VALUES (1, 'pending');
CREATE TABLE members (id {ID}, name varchar(20));
CREATE TABLE users (id {ID}, email varchar(50), deleted_at date);
CREATE TABLE avatars (id {ID}, owner int, FOREIGN KEY (owner) REFERENCES users (id));
CREATE TABLE logins (name varchar(20) UNIQUE);
CREATE TABLE stock (id int PRIMARY KEY, sold int); INSERT INTO stock VALUES (1, 0)"""
local = threading.local()


def connect():
    if MYSQL:
        import pymysql

        url = urllib.parse.urlparse(os.environ["DB"])
        return pymysql.connect(host=url.hostname, port=url.port, user=url.username, password=url.password, database=url.path[1:], autocommit=True)
    db = psycopg2.connect(os.environ["DB"])
    db.autocommit = True
    return db


def sql(text, *values):
    cursor = local.db.cursor()
    cursor.execute(text, values)
    return cursor.fetchall() if cursor.description else cursor.rowcount


def find(table, condition):
    """Like an ORM, it makes statements that do not stand in the source."""
    return sql(f"SELECT * FROM {table} WHERE {condition}")


def add(table, column, value):
    sql(f"INSERT INTO {table} ({column}) VALUES (%s)", value)


def accept():
    """The stale read is that of the invitation. The count decides nothing."""
    if sql("SELECT p.status FROM (SELECT * FROM invitations WHERE id = 1) p")[0][0] != "pending":
        return 400
    if sql("SELECT count(*) FROM members")[0][0] > 100:
        return 403
    if not sql("UPDATE invitations SET status = 'accepted' WHERE id = 1" + (" AND status = 'pending'" if REPAIRED else "")) and REPAIRED:
        return 400
    add("members", "name", "bob")


def register():
    """The child comes first in the alphabet."""
    if find("users", "lower(email) = 'ada@example.com' AND deleted_at IS NULL"):  # register reads
        return 409
    find("teams", "id = 1")
    try:
        add("users", "email", "Ada@example.com")  # register writes
    except psycopg2.IntegrityError:
        return 409
    sql("INSERT INTO avatars (owner) SELECT max(id) FROM users")


def leave(owner):
    sql("BEGIN")
    if REPAIRED:
        sql("SELECT 1 FROM teams WHERE id = 1 FOR UPDATE")
    status = 200 if len(find("owners", "team = 1")) > 1 and sql("DELETE FROM owners WHERE id = %s", int(owner)) else 400
    sql("COMMIT")
    return status


def top_up():
    """On MariaDB, the first read takes the snapshot, and decides nothing."""
    sql("BEGIN")
    if REPAIRED:
        sql("SELECT 1 FROM teams WHERE id = 1 FOR UPDATE")
    find("invitations", "id = 1")
    credit = find("teams", "id = 1")[0][1]  # top_up reads
    sql("UPDATE teams SET credit = %s WHERE id = 1", credit + 10)  # top_up writes
    sql("COMMIT")


def capture():
    """Its lock has ended before the guilty read."""
    sql("BEGIN")
    find("invitations", "id = 1 FOR UPDATE")
    sql("UPDATE invitations SET status = 'accepted' WHERE id = 1")
    sql("COMMIT")
    if not find("members", "name = 'bob'"):
        add("members", "name", "bob")


def pay():
    """Its lock is for other data."""
    sql("BEGIN")
    pending = find("invitations", "id = 1")[0][1] == "pending"
    if pending:
        add("members", "name", "bob")
        sql("UPDATE stock SET sold = %s", find("stock", "id = 1 FOR UPDATE")[0][1] + 1)
        sql("UPDATE invitations SET status = 'accepted' WHERE id = 1")
    sql("COMMIT")
    return 200 if pending else 400


def caches():
    """A second connection writes a cache just before the commit. The window ends there."""
    if find("stock", "sold = 1"):
        return 400
    sql("BEGIN")
    if find("members", "name = 'bob'"):
        return 400
    add("members", "name", "bob")
    cache = connect()
    cache.cursor().execute("UPDATE stock SET sold = 1")
    cache.close()
    sql("COMMIT")


def ignores():
    if find("invitations", "id = 1")[0][1] != "pending":
        return 400
    sql("UPDATE invitations SET status = 'accepted' WHERE id = 1 AND status = 'pending'")
    add("members", "name", "bob")


def refused_late():
    """A unique index exists, and refuses the second request."""
    if find("logins", "name = 'bob'"):
        return 409
    add("members", "name", "bob")
    try:
        add("logins", "name", "bob")
    except psycopg2.IntegrityError:
        return 409


def unlocks_early():
    sql("SELECT pg_advisory_lock(1)")
    credit = find("teams", "id = 1")[0][1]
    sql("SELECT pg_advisory_unlock(1)")
    sql("UPDATE teams SET credit = %s WHERE id = 1", credit + 10)


def long(read, write):
    """It has 100 calls, and all name the same table."""
    for number in range(1, 101):
        if number == int(write):
            sql("UPDATE teams SET credit = %s WHERE id = 1", local.credit + 10)
        elif number == int(read):
            local.credit = find("teams", "id = 1")[0][1]
        else:
            find("teams", "id = 1")


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        name, *arguments = self.path[1:].split("/")
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        local.db = connect()
        try:
            self.send_response(globals()[name](*arguments) or 200)
            self.end_headers()
        finally:
            local.db.close()


if sys.argv[1:] == ["setup"]:
    local.db = connect()
    for statement in SCHEMA.split(";"):
        sql(statement)
    if REPAIRED and not MYSQL:
        sql("CREATE UNIQUE INDEX ON users (lower(email)) WHERE deleted_at IS NULL")
else:
    http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
