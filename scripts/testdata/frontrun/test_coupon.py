import frontrun
from coupon import app, setup
from web import query


def test_coupon():
    frontrun.explore(
        setup=setup,
        workers=[lambda _: app.test_client().post("/coupons/1/redeem")] * 2,
        invariant=lambda _: len(query("SELECT id FROM redemptions")) == 1,
        lock_timeout=2000,
    ).assert_holds()
