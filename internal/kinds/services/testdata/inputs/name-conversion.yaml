backend: redis
program: [/usr/bin/python3, -B, app.py]
request: POST /credit
env:
  PORT: "{port1}"
  DB: "{url}"
  TOTAL: "conversion:7"
