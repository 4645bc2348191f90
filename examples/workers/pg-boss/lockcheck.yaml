# yaml-language-server: $schema=../../../docs/program.schema.json
# Run npm ci in examples/workers first.
# Finding: an interrupted job is delivered again, so a handler that is not idempotent has its effect twice. With --env
# IDEMPOTENT=1, it passes.
backend: postgres
ttl: 2s
program: [node, worker.js]
env: {DATABASE_URL: "{url}"}
setup: |
  psql "{url}" -c "CREATE TABLE sent (id text ${IDEMPOTENT:+UNIQUE})"
  node worker.js setup
load: psql "{url}" -c "INSERT INTO pgboss.job (name, expire_seconds, retry_limit) VALUES ('mail', 2, 10)"
