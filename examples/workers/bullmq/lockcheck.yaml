# yaml-language-server: $schema=../../../docs/program.schema.json
backend: redis
data: postgres
ttl: 2s # lockDuration
program: [node, worker.js]
env: {REDIS_URL: "{url}", DATABASE_URL: "{data.url}"}
setup: psql "{data.url}" -c "CREATE TABLE sent (id text ${IDEMPOTENT:+UNIQUE})"
load: node worker.js add
