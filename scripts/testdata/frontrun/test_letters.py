import frontrun
from letters import app, setup
from web import query


def test_letters():
    frontrun.explore(
        setup=setup,
        workers=[lambda _: app.test_client().post("/letters/ada"), lambda _: app.test_client().post("/letters/bob")],
        invariant=lambda _: sorted(query("SELECT name, text FROM letters")) == [("ada", "Dear ada"), ("bob", "Dear bob")],
        lock_timeout=2000,
    ).assert_holds()
