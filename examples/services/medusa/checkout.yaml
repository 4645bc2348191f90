# The whole checkout, from an ordinary test. Run npm install --legacy-peer-deps first.
# Findings (2.21.2): two captures leave 180 paid for an order of 90, and refunds and cancellations leave wrong totals too.
name: medusa
backend: redis
data: postgres
program: [node_modules/.bin/medusa, start, --host, 127.0.0.1, --port, "{port1}"]
env: {PORT: "{port1}", REDIS_URL: "{url}", DATABASE_URL: "{data.url}", NODE_ENV: production, MEDUSA_DISABLE_TELEMETRY: true}
timeout: 5m
setup: |
  node_modules/.bin/medusa db:migrate
  node_modules/.bin/medusa user -e shop@example.com -p for-tests
tests: python3 test_checkout.py
