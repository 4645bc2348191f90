backend: redis
program: [/usr/bin/python3, -B, app.py]
request: POST /extend
setup: /usr/bin/python3 -B app.py setup
env:
  PORT: "{port1}"
  DB: "{url}"
  SCHEMA: |
    SET subscription active EX 864000
