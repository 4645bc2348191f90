"""Races whose causes teams know by name. With REPAIRED=1, each handler carries out the repair that lockcheck prints for it."""
import contextlib
import os
from collections.abc import Iterator

REPAIRED = bool(os.getenv("REPAIRED"))
EARLY = bool(os.getenv("EARLY"))
FOR_UPDATE = " FOR UPDATE" if REPAIRED else ""

SCHEMA = f"""
CREATE TABLE products (id int PRIMARY KEY, price int, stock int); INSERT INTO products VALUES (1, 10, 5);
CREATE TABLE orders (id serial PRIMARY KEY, status text); INSERT INTO orders (status) VALUES ('paid');
CREATE TABLE shops (id int PRIMARY KEY); INSERT INTO shops VALUES (1);
CREATE TABLE invoices (id serial PRIMARY KEY, shop int REFERENCES shops, number int {os.getenv("INDEX", "")});
INSERT INTO invoices (shop, number) VALUES (1, 41);
CREATE TABLE tickets (id serial PRIMARY KEY, code text); INSERT INTO tickets (code) VALUES ('T-0009');
CREATE TABLE notes (id int PRIMARY KEY); INSERT INTO notes VALUES (7);
CREATE TABLE entries (id serial PRIMARY KEY, balance int); INSERT INTO entries (balance) VALUES (100);
CREATE TABLE account (id int PRIMARY KEY, total int); INSERT INTO account VALUES (1, 0);
CREATE TABLE txs (id serial PRIMARY KEY, reverted timestamptz); INSERT INTO txs DEFAULT VALUES;
CREATE TABLE moves (at timestamptz, amount int, by_commit int, by_date int)"""


def stock() -> int:
    return one("SELECT stock FROM products WHERE id = 1")


def set_stock(units: int) -> None:
    sql("UPDATE products SET stock = %s WHERE id = 1", units)


def buy() -> int:
    """Takes redis-py's lock inside the transaction, and writes only at the commit, as an ORM does."""
    lock = client.lock("product:1", timeout=30, sleep=0.02)
    if REPAIRED:
        with lock, tx():
            set_stock(stock() - 1)
        return 200
    with tx():
        with lock:
            left = stock() - 1
        set_stock(left)
    return 200


def reprice() -> int:
    """Clears the cache inside the transaction: after its write, or with EARLY before it."""
    with tx():
        if EARLY:
            redis("DEL", "price:1")
        sql("UPDATE products SET price = 20 WHERE id = 1")
        if not EARLY and not REPAIRED:
            redis("DEL", "price:1")
    if REPAIRED:
        redis("DEL", "price:1")
    return 200


def show() -> int:
    """Fills the cache. Unless it is TRUSTING, it takes back a price that has changed meanwhile."""
    if redis("GET", "price:1") is None:
        price = one("SELECT price FROM products WHERE id = 1")
        redis("SET", "price:1", price)
        if not os.getenv("TRUSTING") and price != one("SELECT price FROM products WHERE id = 1"):
            redis("DEL", "price:1")
    return 200


def invoice() -> int:
    with tx():
        if REPAIRED:
            sql("SELECT 1 FROM shops WHERE id = 1 FOR UPDATE")
        highest = one("SELECT max(number) FROM invoices WHERE shop = 1")
        sql("INSERT INTO invoices (shop, number) VALUES (1, %s)", highest + 1)
    return 201


def invoice_at_once() -> int:
    with tx():
        sql("INSERT INTO invoices (shop, number) SELECT 1, max(number) + 1 FROM invoices WHERE shop = 1")
    return 201


def ticket() -> int:
    """The number is part of a text, and the statement sorts by another column."""
    latest = one("SELECT code FROM tickets ORDER BY id DESC LIMIT 1")
    sql("INSERT INTO tickets (code) VALUES (%s)", f"T-{int(latest[2:]) + 1:04}")
    return 201


def note() -> int:
    """The number is the primary key."""
    sql("INSERT INTO notes VALUES (%s)", one("SELECT max(id) FROM notes") + 1)
    return 201


def deposit() -> int:
    """It reads the latest row too, but not for a number."""
    balance = one("SELECT balance FROM entries ORDER BY id DESC LIMIT 1")
    sql("INSERT INTO entries (balance) VALUES (%s)", balance + 30)
    return 201


def order() -> int:
    with tx():
        units = one("SELECT stock FROM products WHERE id = 1 FOR UPDATE")
        sql("INSERT INTO orders (status) VALUES ('paid')")
        set_stock(units - 1)
    return 201


def refund() -> int:
    """Locks the order, but not the product."""
    with tx():
        if one("SELECT status FROM orders WHERE id = 1 FOR UPDATE") != "paid":
            return 409
        units = one("SELECT stock FROM products WHERE id = 1" + FOR_UPDATE)
        sql("UPDATE orders SET status = 'refunded' WHERE id = 1")
        set_stock(units + 2)
    return 200


@contextlib.contextmanager
def savepoint() -> Iterator[None]:
    sql('SAVEPOINT "s1"')
    yield
    sql('RELEASE SAVEPOINT "s1"')


def restock() -> int:
    """Each step has a savepoint, as in nested atomic blocks of Django."""
    with tx():
        with savepoint():
            units = one("SELECT stock FROM products WHERE id = 1" + FOR_UPDATE)
        with savepoint():
            set_stock(units + 3)
    return 200


def book(at: object, amount: int) -> int:
    """A correct ledger has two running totals, one in the order of commits and one by date."""
    total = one("WITH ins AS (INSERT INTO account VALUES (1, 0) ON CONFLICT DO NOTHING) SELECT total FROM account WHERE id = 1 FOR UPDATE")
    sql("UPDATE account SET total = %s WHERE id = 1", total + amount)
    sql("INSERT INTO moves SELECT %s, %s, %s, coalesce(sum(amount), 0) + %s FROM moves WHERE at < %s", at, amount, total + amount, amount, at)
    sql("UPDATE moves SET by_date = by_date + %s WHERE at > %s", amount, at)
    return 201


def revert() -> int:
    with tx():
        at = one("WITH upd AS (UPDATE txs SET reverted = clock_timestamp() WHERE id = 1 AND reverted IS NULL RETURNING *) SELECT reverted FROM upd")
        return book(at, 300) if at else 400


def pay() -> int:
    with tx():
        sql("SELECT FROM account WHERE id = 1 FOR UPDATE")
        return book(one("INSERT INTO txs DEFAULT VALUES RETURNING clock_timestamp()"), -50)
