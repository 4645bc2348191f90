backend: redis
data: postgres
program: [/usr/bin/python3, wallet.py]
env: {PORT: "{port1}", REDIS_URL: "{url}", DATABASE_URL: "{data.url}", API_URL: "{api}"}
setup: |
  psql -q "$DATABASE_URL" -c "
    CREATE TABLE accounts (id int PRIMARY KEY, balance int, token bigint DEFAULT 0, changed timestamptz);
    CREATE TABLE debits (id serial, account int, amount int, receipt text);
    INSERT INTO accounts SELECT 42 + n, 100 FROM generate_series(0, ${OTHER_ROWS:-0} / 2) n;
    INSERT INTO debits (account, amount) SELECT 42 + n, 1 FROM generate_series(1, ${OTHER_ROWS:-0} / 2) n"
request: POST /accounts/42/debit/70
