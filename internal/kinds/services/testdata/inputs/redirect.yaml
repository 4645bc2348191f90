backend: redis
program: [/usr/bin/python3, -B, app.py]
request: POST /form
env:
  PORT: "{port1}"
  DB: "{url}"
