backend: postgres
program: [/usr/bin/python3, -B, app.py]
request: POST /rent
setup: /usr/bin/python3 -B app.py setup
env:
  PORT: "{port1}"
  DB: "{url}"
  TABLE: "leases"
  SCHEMA: |
    CREATE TABLE visits(id serial PRIMARY KEY, note text)
    CREATE TABLE leases(id serial PRIMARY KEY, flat int, status text)
