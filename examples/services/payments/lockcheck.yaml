# Run npm ci first. LIBRARY is powertools, powertools-in-lambda or node-idempotency. IDEMPOTENT=1 makes each step safe to repeat.
# Finding (Powertools 2.35.0): without a registered Lambda context, the second request takes the record in progress for an
# orphan, and charges again.
# The other two pass as long as no fault occurs, but do not make a handler safe to interrupt. With a Lambda context, Powertools
# runs the handler again after an error or after the function's timeout, so a charge without its own key is made twice (fault
# reset). With IDEMPOTENT=1, it passes. @node-idempotency/core 1.0.11 keeps the record of a killed request in progress for its
# default expiry of 24 hours (fault kill). Both also show without lockcheck, with kill and curl.
backend: redis
data: postgres
program: [node, payments.mjs]
env: {LIBRARY: powertools, PORT: "{port1}", REDIS_URL: "{url}", DATABASE_URL: "{data.url}", API_URL: "{api}"}
setup: psql -q "$DATABASE_URL" -c 'CREATE TABLE payments (id serial, ref text, key text UNIQUE)'
request: POST /pay/order-7
