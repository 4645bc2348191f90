"""A lock in Redis is released before the transaction commits, so a coupon is redeemed twice."""

import contextlib
import os

import redis
from flask import Flask
from web import REPAIRED, main, post, query, transaction

app = Flask(__name__)
cache = redis.Redis.from_url(os.environ["REDIS_URL"])


@app.post("/coupons/<int:coupon>/redeem")
def redeem(coupon):
    lock = cache.lock(f"coupon:{coupon}", timeout=30)
    if not lock.acquire(blocking=False):
        return {}, 409
    with contextlib.ExitStack() as after_commit, transaction() as run, contextlib.ExitStack() as before_commit:
        (after_commit if REPAIRED else before_commit).callback(lock.release)
        if run("SELECT id FROM redemptions WHERE coupon = %s", coupon):
            return {}, 409
        run("INSERT INTO redemptions (coupon) VALUES (%s) RETURNING id", coupon)
    return {}, 200


def setup():
    cache.flushdb()
    query("DROP TABLE IF EXISTS redemptions")
    query("CREATE TABLE redemptions (id serial PRIMARY KEY, coupon int)")


def test():
    assert post("/coupons/1/redeem") == 200
    assert post("/coupons/1/redeem") == 409


if __name__ == "__main__":
    main(app, setup, test)
