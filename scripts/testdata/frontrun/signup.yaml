backend: postgres
program: python signup.py serve
setup: python signup.py setup
tests: python signup.py test
env: {PORT: "{port1}", DATABASE_URL: "{url}"}
faults: overtake
linger: 100ms
