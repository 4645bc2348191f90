backend: postgres
program: [/usr/bin/python3, -B, ../harness.py, once]
env: {DB: "{url}"}
setup: /usr/bin/python3 -B ../harness.py setup
once: true
