backend: postgres
program: [/usr/bin/python3, -B, ../harness.py, serve]
env: {DB: "{url}", PORT: "{port1}"}
setup: /usr/bin/python3 -B ../harness.py setup
request: [POST /debit]
