# The repaired example wallet, with serial tests. The set-up first runs them against a copy without any proxy.
backend: redis
data: postgres
program: exec "$WALLET" serve
env: {LISTEN: "127.0.0.1:{port1}", REDIS_URL: "{url}", DATABASE_URL: "{data.url}", REPAIRED: 1}
setup: '"$WALLET" migrate && psql -q "{data.url}" -c "UPDATE accounts SET balance = 1000000" && /usr/bin/python3 debits.py "$WALLET"'
tests: /usr/bin/python3 debits.py
faults: [overtake]
timeout: 5m
