backend: redis
data: postgres
timeout: 20s
program: [/usr/bin/python3, clock.py]
setup: |
  psql -q "{data.url}" -c "
    CREATE TABLE reports (id serial, tick bigint, created_at timestamptz DEFAULT now()); CREATE TABLE ticks (tick bigint PRIMARY KEY);
    CREATE TABLE accounts AS SELECT 1 AS id, 0 AS fees; CREATE TABLE schedule AS SELECT 1 AS id, now() AS due"
