backend: redis
program: [/usr/bin/python3, -B, app.py]
request: POST /charge
env:
  PORT: "{port1}"
  DB: "{url}"
  API: "{api}"
  FIELD: "metadata[idempotency_key]"
