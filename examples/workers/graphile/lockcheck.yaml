# yaml-language-server: $schema=../../../docs/program.schema.json
backend: postgres
program: [node, worker.js]
env: {DATABASE_URL: "{url}"}
setup: |
  psql "{url}" -c "CREATE TABLE sent (id text ${IDEMPOTENT:+UNIQUE})"
  node worker.js setup
load: psql "{url}" -c "SELECT graphile_worker.add_job('mail')"
