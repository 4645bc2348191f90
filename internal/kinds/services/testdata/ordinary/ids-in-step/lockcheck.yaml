backend: postgres
program: [/usr/bin/python3, -B, ../harness.py, work]
env: {DB: "{url}"}
setup: /usr/bin/python3 -B ../harness.py setup
load: /usr/bin/python3 -B ../harness.py load
