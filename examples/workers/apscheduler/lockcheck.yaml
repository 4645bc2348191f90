# yaml-language-server: $schema=../../../docs/program.schema.json
# Needs Debian's python3-apscheduler, python3-redis and python3-psycopg2.
# The copies share a job store. APScheduler 3 does not lock it, so there is no lease.
# Finding (3.9.1): both copies read the due job before either has stored its next time. With --env IDEMPOTENT=1, the handler
# has a unique key, and passes (1 run). The guide forbids a shared store:
# https://apscheduler.readthedocs.io/en/3.x/userguide.html
backend: redis
data: postgres
program: [/usr/bin/python3, worker.py]
env: {REDIS_URL: "{url}", DATABASE_URL: "{data.url}"}
setup: psql "{data.url}" -c "CREATE TABLE sent (id text ${IDEMPOTENT:+UNIQUE})"
