backend: postgres
program: [/usr/bin/python3, outbox.py]
env: {PORT: "{port1}", DATABASE_URL: "{url}", API_URL: "{api}"}
setup: |
  psql -q "$DATABASE_URL" -c "
    CREATE TABLE users (id int PRIMARY KEY, welcomed bool); INSERT INTO users VALUES (1, false);
    CREATE TABLE outbox (id serial PRIMARY KEY)"
