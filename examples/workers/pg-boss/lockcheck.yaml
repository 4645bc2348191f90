# yaml-language-server: $schema=../../../docs/program.schema.json
# Run npm ci in examples/workers first.
# Finding: an interrupted job is delivered again, so a handler that is not idempotent has its effect twice. With --env
# IDEMPOTENT=1, it passes (10 of 10 runs).
backend: postgres
ttl: 2s
program: [node, worker.js]
env: {DATABASE_URL: "{url}"}
setup: |
  psql "{url}" -c "CREATE TABLE sent (id text ${IDEMPOTENT:+UNIQUE})"
  node worker.js setup
load: psql "{url}" -c "INSERT INTO pgboss.job (name, expire_in, retry_limit) VALUES ('mail', '2s', 10)"
