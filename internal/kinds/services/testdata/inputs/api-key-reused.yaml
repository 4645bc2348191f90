backend: redis
program: [/usr/bin/python3, -B, app.py]
request: POST /key_reused
env:
  PORT: "{port1}"
  DB: "{url}"
  API: "{api}"
