#!/bin/sh
# Prints the settings of a copy. The arguments are PostgreSQL's address, user and password, and the URL of Redis.
cat <<END
[server]
HTTP_ADDR = 127.0.0.1
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = postgres
NAME = postgres
HOST = $1
USER = $2
PASSWD = $3
[global_lock]
SERVICE_TYPE = redis
SERVICE_CONN_STR = $4
[queue]
TYPE = channel
[indexer]
ISSUE_INDEXER_TYPE = db
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
END
