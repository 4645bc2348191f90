"""Write skew: shipping and refunding each check that the other has not happened."""

from flask import Flask
from web import REPAIRED, main, post, query, transaction

app = Flask(__name__)


def settle(order, own, other):
    with transaction() as run:
        if REPAIRED:
            run("SELECT id FROM orders WHERE id = %s FOR UPDATE", order)
        if run(f"SELECT order_id FROM {other} WHERE order_id = %s", order):
            return {}, 409
        run(f"INSERT INTO {own} (order_id) VALUES (%s) ON CONFLICT DO NOTHING RETURNING order_id", order)
    return {}, 200


@app.post("/orders/<int:order>/ship")
def ship(order):
    return settle(order, "shipments", "refunds")


@app.post("/orders/<int:order>/refund")
def refund(order):
    return settle(order, "refunds", "shipments")


def setup():
    query("DROP TABLE IF EXISTS orders, shipments, refunds")
    query("CREATE TABLE orders (id int PRIMARY KEY)")
    query("CREATE TABLE shipments (order_id int PRIMARY KEY)")
    query("CREATE TABLE refunds (order_id int PRIMARY KEY)")
    query("INSERT INTO orders VALUES (1), (2)")


def test():
    assert post("/orders/1/ship") == 200
    assert post("/orders/1/refund") == 409
    assert post("/orders/2/refund") == 200


if __name__ == "__main__":
    main(app, setup, test)
