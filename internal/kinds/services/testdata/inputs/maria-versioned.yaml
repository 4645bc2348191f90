backend: mariadb
program: [/usr/bin/python3, -B, app.py]
request: POST /deposit
setup: /usr/bin/python3 -B app.py setup
env:
  PORT: "{port1}"
  DB: "{url}"
  SCHEMA: |
    CREATE TABLE accounts(id int PRIMARY KEY, balance int) WITH SYSTEM VERSIONING
    INSERT INTO accounts VALUES (1, 100)
    CREATE TABLE visits(id serial PRIMARY KEY, note text)
