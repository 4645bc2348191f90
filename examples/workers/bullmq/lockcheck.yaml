# yaml-language-server: $schema=../../../docs/program.schema.json
# Run npm ci in examples/workers first.
# Finding: an interrupted job is delivered again, so a handler that is not idempotent has its effect twice. With --env
# IDEMPOTENT=1, it passes (1 run).
backend: redis
data: postgres
ttl: 2s # lockDuration
program: [node, worker.js]
env: {REDIS_URL: "{url}", DATABASE_URL: "{data.url}"}
setup: psql "{data.url}" -c "CREATE TABLE sent (id text ${IDEMPOTENT:+UNIQUE})"
load: node worker.js add
