# Run npm install --legacy-peer-deps first. With --env LOCK=memory, Medusa uses its default lock.
backend: redis
data: postgres
program: [node_modules/.bin/medusa, start, --host, 127.0.0.1, --port, "{port1}"]
env: {PORT: "{port1}", REDIS_URL: "{url}", DATABASE_URL: "{data.url}", NODE_ENV: production, MEDUSA_DISABLE_TELEMETRY: true}
timeout: 5m
setup: |
  node_modules/.bin/medusa db:migrate
  node_modules/.bin/medusa user -e shop@example.com -p for-tests
prepare: bash prepare.sh
header: "Authorization: Bearer $TOKEN"
request: 'POST /admin/reservations {"location_id": "$PLACE", "inventory_item_id": "$ITEM", "quantity": 1}'
