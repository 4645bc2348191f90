# Run npm install --legacy-peer-deps first. With --env LOCK=memory, Medusa uses its default lock.
# Finding (2.21.2): if a request is delayed beyond the 60 s lease of the Redis lock, the last item is reserved twice. The late
# request answers 409, but nothing stops its transaction, so its reservation stays. With --env STOCK=3 --request change.http, a
# change and a deletion of two reservations lose an update of the reserved quantity in the same way (5 of 5 runs).
# The default lock lives in each process. Medusa recommends Redis for several instances:
# https://docs.medusajs.com/resources/architectural-modules/locking/redis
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
