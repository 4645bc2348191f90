# yaml-language-server: $schema=../../../docs/program.schema.json
# Needs knex (npm ci in examples/programs) and psql on PATH.
# Findings (3.3.0, fault overtake): two first runs both insert the row of knex_migrations_lock, which locks the database for
# good. One of two runs fails if both create knex's own table (2 of 2 runs).
# Without a transaction, migrations run twice: knex lists the pending ones before it takes the lock, and _runBatch lists them
# again only in a transaction. The lock then also stays taken after a kill (2 of 2 runs) or SIGTERM:
# https://github.com/knex/knex/issues/1950
backend: postgres
once: true
setup: ../steps-setup.sh
program: [knex, "migrate:latest"]
env: {DB: "{url}"} # add --env TRANSACTION=false for migrations without a transaction
