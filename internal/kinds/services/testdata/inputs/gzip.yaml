backend: redis
program: [/usr/bin/python3, -B, app.py]
request: POST /zipped
env:
  PORT: "{port1}"
  DB: "{url}"
