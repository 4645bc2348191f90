backend: redis
data: postgres
ttl: 1s
timeout: 20s
ignore: job_attempts # it logs each try, and looks like any other effect
program: [/usr/bin/python3, mailer.py]
env: {API_URL: "{api}"}
setup: |
  psql -q "{data.url}" -c "
    CREATE TABLE jobs (id serial PRIMARY KEY, state text DEFAULT 'new', attempts int DEFAULT 0, worker text, locked_until timestamptz);
    CREATE TABLE job_attempts (job text); CREATE TABLE sent (job text, worker text); CREATE TABLE seen (job text PRIMARY KEY);
    CREATE TABLE quota AS SELECT 1 AS id, 100 AS mails"
  redis-cli -u "{url}" xgroup create stream mailers 0 mkstream
load: |
  case $VARIANT in
  pop*) redis-cli -u "{url}" lpush list $$ ;;
  stream*) redis-cli -u "{url}" xadd stream '*' to ada ;;
  *) psql -q "{data.url}" -c "INSERT INTO jobs DEFAULT VALUES" ;;
  esac
