backend: redis
data: postgres
program: [/usr/bin/python3, bank.py]
env: {PORT: "{port1}", API_URL: "{api}"}
setup: |
  psql -q "{data.url}" -v ON_ERROR_STOP=1 -c "
    CREATE TABLE accounts (id int PRIMARY KEY, balance int); INSERT INTO accounts VALUES (1, 100), (2, 0);
    CREATE TABLE orders (id int PRIMARY KEY, status text, claimed_until timestamptz); INSERT INTO orders VALUES (1, 'open');
    CREATE TABLE invitations (id int PRIMARY KEY, status text); INSERT INTO invitations VALUES (1, 'pending');
    CREATE TABLE members (id serial PRIMARY KEY, name text DEFAULT 'bob');
    CREATE TABLE prefs (id serial PRIMARY KEY, theme text DEFAULT 'light');
    CREATE TABLE users (name text PRIMARY KEY)"
