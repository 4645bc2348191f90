backend: redis
program: [/usr/bin/python3, -B, app.py]
request: POST /flush
setup: /usr/bin/python3 -B app.py setup
env:
  PORT: "{port1}"
  DB: "{url}"
  API: "{api}"
  SCHEMA: |
    SET pending 70
