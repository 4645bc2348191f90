import frontrun
from orders import app, setup
from web import query


def test_orders():
    frontrun.explore(
        setup=setup,
        workers=[lambda _: app.test_client().post("/orders/1/ship"), lambda _: app.test_client().post("/orders/1/refund")],
        invariant=lambda _: len(query("SELECT * FROM shipments UNION ALL SELECT * FROM refunds")) == 1,
        lock_timeout=2000,
    ).assert_holds()
