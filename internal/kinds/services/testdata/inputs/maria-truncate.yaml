backend: mariadb
program: [/usr/bin/python3, -B, app.py]
request: POST /redeem
setup: /usr/bin/python3 -B app.py setup
env:
  PORT: "{port1}"
  DB: "{url}"
  USE_UP: "TRUNCATE vouchers"
  SCHEMA: |
    CREATE TABLE accounts(id int PRIMARY KEY, balance int)
    INSERT INTO accounts VALUES (1, 100)
    CREATE TABLE visits(id serial PRIMARY KEY, note text)
    CREATE TABLE carts(id int AUTO_INCREMENT PRIMARY KEY)
    INSERT INTO carts VALUES (1)
    CREATE TABLE vouchers(cart int PRIMARY KEY, amount int, FOREIGN KEY (cart) REFERENCES carts(id) ON DELETE CASCADE)
    INSERT INTO vouchers VALUES (1, 50)
