backend: postgres
program: [/usr/bin/python3, -B, app.py]
request: POST /rows
setup: /usr/bin/python3 -B app.py setup
env:
  PORT: "{port1}"
  DB: "{url}"
  N: "1000"
  SCHEMA: |
    CREATE TABLE items(id serial PRIMARY KEY, n int)
