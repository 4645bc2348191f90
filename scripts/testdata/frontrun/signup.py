"""Check, then insert: two sign-ups both find that the name is free."""

from flask import Flask
from web import REPAIRED, main, post, query, transaction

app = Flask(__name__)


@app.post("/users/<name>")
def sign_up(name):
    with transaction() as run:
        if run("SELECT id FROM users WHERE name = %s", name):
            return {}, 409
        created = run("INSERT INTO users (name) VALUES (%s) ON CONFLICT DO NOTHING RETURNING id", name)
    return {}, 201 if created else 409


def setup():
    unique = "UNIQUE" if REPAIRED else ""
    query("DROP TABLE IF EXISTS users")
    query(f"CREATE TABLE users (id serial PRIMARY KEY, name text {unique})")


def test():
    assert post("/users/ada") == 201
    assert post("/users/ada") == 409


if __name__ == "__main__":
    main(app, setup, test)
