# yaml-language-server: $schema=../../../docs/program.schema.json
# Run npm ci in examples/workers first.
# Finding (0.18.1, fault kill): the job of a killed worker stays locked. Its lease is four hours, and lockcheck waited for 30
# s.
backend: postgres
program: [node, worker.js]
env: {DATABASE_URL: "{url}"}
setup: |
  psql "{url}" -c "CREATE TABLE sent (id text ${IDEMPOTENT:+UNIQUE})"
  node worker.js setup
load: psql "{url}" -c "SELECT graphile_worker.add_job('mail')"
