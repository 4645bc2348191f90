"""What the five applications share. Each runs as `NAME.py setup`, `NAME.py serve` and `NAME.py test`."""

import contextlib
import http.client
import os
import sys
import urllib.parse

import psycopg2

REPAIRED = os.environ.get("FORM") == "repaired"


@contextlib.contextmanager
def transaction():
    """Yields a function that runs a statement, and returns its rows."""
    with contextlib.closing(psycopg2.connect(os.environ["DATABASE_URL"])) as db, db.cursor() as cursor:

        def run(statement, *values):
            cursor.execute(statement, values or None)
            return cursor.fetchall() if cursor.description else None

        yield run
        db.commit()


def query(statement):
    with transaction() as run:
        return run(statement)


def post(path):
    """Sends a request of an end-to-end test, and returns its status."""
    address = urllib.parse.urlparse(os.environ["BASE_URL"]).netloc
    with contextlib.closing(http.client.HTTPConnection(address)) as connection:
        connection.request("POST", path)
        return connection.getresponse().status


def main(app, setup, test):
    def serve():
        app.run(host="127.0.0.1", port=int(os.environ["PORT"]))

    {"setup": setup, "serve": serve, "test": test}[sys.argv[1]]()
