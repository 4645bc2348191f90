backend: redis
data: postgres
program: [/usr/bin/python3, shop.py]
env: {PORT: "{port1}", REDIS_URL: "{url}", DATABASE_URL: "{data.url}", API_URL: "{api}"}
setup: |
  printf %s {url} >{dir}/url
  psql -q "$DATABASE_URL" -c "
    CREATE TABLE items (id int PRIMARY KEY, stock int, fence int);
    CREATE TABLE orders (id serial PRIMARY KEY, item int REFERENCES items, details jsonb, created timestamptz DEFAULT now());
    CREATE TABLE lines (order_id int REFERENCES orders);
    CREATE TABLE leases (name text PRIMARY KEY, owner text, until timestamptz);
    CREATE TABLE audit_log (what text);
    INSERT INTO items VALUES (1, 1, 0);
    INSERT INTO leases VALUES ('stock', NULL, now())"
