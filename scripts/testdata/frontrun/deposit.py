"""Lost update: a deposit writes a balance that it has computed from an earlier read."""

from flask import Flask
from web import REPAIRED, main, post, query, transaction

app = Flask(__name__)


@app.post("/accounts/<int:account>/deposit")
def deposit(account):
    with transaction() as run:
        lock = " FOR UPDATE" if REPAIRED else ""
        [(balance,)] = run("SELECT balance FROM accounts WHERE id = %s" + lock, account)
        run("UPDATE accounts SET balance = %s WHERE id = %s", balance + 10, account)
    return {"balance": balance + 10}


def setup():
    query("CREATE TABLE IF NOT EXISTS accounts (id int PRIMARY KEY, balance int)")
    query("DELETE FROM accounts")
    query("INSERT INTO accounts VALUES (1, 100)")


def test():
    assert post("/accounts/1/deposit") == 200


if __name__ == "__main__":
    main(app, setup, test)
