# yaml-language-server: $schema=../../../docs/program.schema.json
# Needs node-pg-migrate (npm ci in examples/programs) and psql on PATH.
# Version 9.0.0 passes. With --no-lock, it fails (3 of 3 runs).
backend: postgres
once: true
setup: ../steps-setup.sh
invariant: ../steps-check.sh
program: [node-pg-migrate, up]
env: {DATABASE_URL: "{url}"}
