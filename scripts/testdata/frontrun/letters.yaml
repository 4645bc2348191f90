backend: postgres
program: python letters.py serve
setup: python letters.py setup
tests: python letters.py test
env: {PORT: "{port1}", DATABASE_URL: "{url}"}
faults: overtake
linger: 100ms
