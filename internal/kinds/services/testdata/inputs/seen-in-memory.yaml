backend: postgres
program: [/usr/bin/python3, -B, app.py]
request: POST /webhook
setup: /usr/bin/python3 -B app.py setup
env:
  PORT: "{port1}"
  DB: "{url}"
  SCHEMA: |
    CREATE TABLE accounts(id int PRIMARY KEY, balance int)
    INSERT INTO accounts VALUES (1, 100)
    CREATE TABLE visits(id serial PRIMARY KEY, note text)
