backend: redis
program: [python3, seats.py, "{host}", "{port}"]
env: {PORT: "{port1}"}
tests: python3 tests.py
linger: 200ms
faults: [overtake]
