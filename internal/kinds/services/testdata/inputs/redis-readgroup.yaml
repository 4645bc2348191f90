backend: redis
program: [/usr/bin/python3, -B, app.py]
request: POST /stream_take
setup: /usr/bin/python3 -B app.py setup
env:
  PORT: "{port1}"
  DB: "{url}"
  SCHEMA: |
    XADD tasks 1-1 kind mail
    XGROUP CREATE tasks desk 0
    XGROUP CREATECONSUMER tasks desk clerk
