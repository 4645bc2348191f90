# Run npm ci first. LIBRARY is powertools, powertools-in-lambda or node-idempotency. IDEMPOTENT=1 makes each step safe to repeat.
backend: redis
data: postgres
program: [node, payments.mjs]
env: {LIBRARY: powertools, PORT: "{port1}", REDIS_URL: "{url}", DATABASE_URL: "{data.url}", API_URL: "{api}"}
setup: psql -q "$DATABASE_URL" -c 'CREATE TABLE payments (id serial, ref text, key text UNIQUE)'
request: POST /pay/order-7
