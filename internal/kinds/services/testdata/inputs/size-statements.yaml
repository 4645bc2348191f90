backend: postgres
program: [/usr/bin/python3, -B, app.py]
request: POST /statements
setup: /usr/bin/python3 -B app.py setup
env:
  PORT: "{port1}"
  DB: "{url}"
  N: "50"
  SCHEMA: |
    CREATE TABLE items(id serial PRIMARY KEY, n int)
    INSERT INTO items(n) SELECT generate_series(1, 500)
