# The copies start after the time at which Sentinels would correct the replica's address.
backend: redis-sentinel
data: postgres
program: [sh, -c, "sleep 12; exec /usr/bin/python3 ../../../internal/kinds/services/testdata/wallet/wallet.py"]
env: {PORT: "{port1}", REDIS_URL: "{url}", DATABASE_URL: "{data.url}", VARIANT: plain, LEASE: "30"}
setup: |
  psql -q "$DATABASE_URL" -c "
    CREATE TABLE accounts (id int PRIMARY KEY, balance int, token bigint DEFAULT 0, changed timestamptz);
    CREATE TABLE debits (id serial, account int, amount int, receipt text);
    INSERT INTO accounts VALUES (42, 100)"
request: POST /accounts/42/debit/70
faults: [failover]
