#!/bin/sh
# The entry point of the slim local PostgreSQL image. It creates the cluster if there is
# none, as the official image does.
set -e
if [ "$1" = postgres ] && [ ! -s "$PGDATA/PG_VERSION" ]; then
	: "${POSTGRES_PASSWORD:?must be set}"
	secret=/tmp/password
	printf %s "$POSTGRES_PASSWORD" >"$secret"
	initdb --pgdata "$PGDATA" --username "${POSTGRES_USER:-postgres}" --pwfile "$secret" --auth-host scram-sha-256 --auth-local trust \
		--encoding UTF8 --no-locale
	printf 'host all all all scram-sha-256\nhost replication all all scram-sha-256\n' >>"$PGDATA/pg_hba.conf"
	printf "listen_addresses = '*'\n" >>"$PGDATA/postgresql.conf"
fi
exec "$@"
