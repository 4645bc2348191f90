# yaml-language-server: $schema=../../../docs/program.schema.json
# Needs Debian's python3-rq and python3-psycopg2.
backend: redis
data: postgres
ttl: 61s # job_monitoring_interval and a fixed 60 s; RQ 1.13 looks for expired jobs at most every 15 minutes
program: [/usr/bin/python3, worker.py]
env: {REDIS_URL: "{url}", DATABASE_URL: "{data.url}", PYTHONDONTWRITEBYTECODE: 1}
setup: psql "{data.url}" -c "CREATE TABLE sent (id text ${IDEMPOTENT:+UNIQUE})"
load: /usr/bin/python3 worker.py add
