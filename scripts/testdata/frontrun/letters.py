"""Threads share an object, with no I/O between its write and its read, so a letter greets the wrong person."""

from flask import Flask
from web import REPAIRED, main, post, query, transaction

app = Flask(__name__)


class Template:
    def __init__(self):
        self.context = {}

    def render(self, name):
        self.context["name"] = name
        return "Dear " + self.context["name"]


shared = Template()


@app.post("/letters/<name>")
def write_letter(name):
    template = Template() if REPAIRED else shared
    text = template.render(name)
    with transaction() as run:
        run("INSERT INTO letters (name, text) VALUES (%s, %s) RETURNING id", name, text)
    return {}, 201


def setup():
    query("DROP TABLE IF EXISTS letters")
    query("CREATE TABLE letters (id serial PRIMARY KEY, name text, text text)")


def test():
    assert post("/letters/ada") == 201
    assert post("/letters/bob") == 201


if __name__ == "__main__":
    main(app, setup, test)
