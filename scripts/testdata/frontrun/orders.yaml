backend: postgres
program: python orders.py serve
setup: python orders.py setup
tests: python orders.py test
env: {PORT: "{port1}", DATABASE_URL: "{url}"}
faults: overtake
linger: 100ms
