backend: redis
program: [/usr/bin/python3, -B, app.py]
request: POST /field_lease
env:
  PORT: "{port1}"
  DB: "{url}"
