backend: postgres
program: python deposit.py serve
setup: python deposit.py setup
tests: python deposit.py test
env: {PORT: "{port1}", DATABASE_URL: "{url}"}
faults: overtake
linger: 100ms
