# Written by "lockcheck init django". Activate the project's virtualenv, and start the test with "lockcheck run".
# "python3 -m lockcheck_django" runs manage.py with your settings, but on lockcheck's servers.

# The name in reports and baselines.
name: "shop"
# The empty servers that lockcheck starts.
backend: redis
data: postgres
# Prepares the database, before the two replicas of the application start.
setup: python3 -m lockcheck_django manage.py migrate --run-syncdb --verbosity 0
# One replica of the application.
program: [python3, -m, lockcheck_django, "manage.py", runserver, --noreload, "127.0.0.1:{port1}"]
# The Celery worker. lockcheck also races its tasks against requests.
beside:
  worker: python3 -m lockcheck_django manage.py celery --app shop.celery:app worker --queues celery --concurrency 2 --without-gossip --without-mingle --without-heartbeat
# Your tests. Those that use the test client run a second time, and then send their requests to a replica.
# In a big project, name the apps or the files to test at the end of this command.
tests: python3 -m lockcheck_django manage.py test --noinput
# The test stops if the application connects to a database that lockcheck did not start.
confine: true
# Variables for all these commands. Add those that your settings need.
env:
  DATABASE_URL: "{data.url}"
  REDIS_URL: "{url}"
  LOCKCHECK_CELERY_WORKER: "true"
  # lockcheck's mail server. Each mail counts as data.
  LOCKCHECK_SMTP_URL: "{smtp.url}"
  # Further addresses that the application may call, as URL or HOST:PORT, with spaces between them.
  # List them in a field allow-host too.
  LOCKCHECK_ALLOW: ""
