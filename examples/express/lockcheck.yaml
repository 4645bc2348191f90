# `lockcheck run` starts empty servers and two replicas of the application, records the requests of your
# tests, and races them. See https://github.com/lockcheck/lockcheck/blob/main/docs/express.md
# The name in reports and baselines.
name: "stockroom"
backend: redis
data: postgres
# This creates the tables, before the replicas start.
setup: npx --no-install node-pg-migrate up
# One replica of the server. Node runs without npm and without a file watcher, so that signals reach it.
program: ["node", "src/server.js"]
# The test files share one database, so they run one at a time.
tests: PORT={base.port} NODE_OPTIONS="$NODE_OPTIONS --experimental-vm-modules" npx --no-install jest --runInBand --forceExit --coverage=false --testTimeout=30000
# The test stops if the application connects to a database that lockcheck did not start.
confine: true
# The setup, the replicas and the tests get these variables.
env:
  DATABASE_URL: "{data.url}"
  REDIS_URL: "{url}"
  PORT: "{port1}"
  NODE_ENV: "test"
  # The shim sends supertest's requests to lockcheck.
  NODE_OPTIONS: "--require ./lockcheck-shim.cjs"
  # The shim lets database drivers connect only to these servers.
  LOCKCHECK_SERVERS: "{urls},{data.urls}"
