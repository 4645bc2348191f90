backend: redis
program: [/usr/bin/python3, -B, app.py]
request: POST /data_first
env:
  PORT: "{port1}"
  DB: "{url}"
