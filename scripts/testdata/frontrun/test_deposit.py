import frontrun
from deposit import app, setup
from web import query


def test_deposit():
    frontrun.explore(
        setup=setup,
        workers=[lambda _: app.test_client().post("/accounts/1/deposit")] * 2,
        invariant=lambda _: query("SELECT balance FROM accounts") == [(120,)],
        lock_timeout=2000,
    ).assert_holds()
