backend: mariadb
program: [/usr/bin/python3, -B, app.py]
request: POST /debit
setup: /usr/bin/python3 -B app.py setup
env:
  PORT: "{port1}"
  DB: "{url}"
  SCHEMA: |
    CREATE TABLE accounts(id int PRIMARY KEY, balance int)
    INSERT INTO accounts VALUES (1, 100)
    CREATE TABLE visits(id serial PRIMARY KEY, note text)
    CREATE TRIGGER keep BEFORE DELETE ON visits FOR EACH ROW SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'append only'
