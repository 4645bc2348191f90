import frontrun
from signup import app, setup
from web import query


def test_signup():
    frontrun.explore(
        setup=setup,
        workers=[lambda _: app.test_client().post("/users/ada")] * 2,
        invariant=lambda _: len(query("SELECT id FROM users")) == 1,
        lock_timeout=2000,
    ).assert_holds()
