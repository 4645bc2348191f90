# yaml-language-server: $schema=../../../docs/program.schema.json
# Needs dbmate (from conda-forge) and psql on PATH.
# Finding (2.36.0): one of two simultaneous runs fails on the primary key of schema_migrations.
backend: postgres
once: true
setup: ../steps-setup.sh
invariant: ../steps-check.sh
program: [dbmate, --migrations-dir, migrations, --no-dump-schema, migrate]
env: {DATABASE_URL: "{url}"}
