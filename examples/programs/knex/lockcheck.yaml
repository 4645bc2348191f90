# yaml-language-server: $schema=../../../docs/program.schema.json
backend: postgres
once: true
setup: ../steps-setup.sh
program: [knex, "migrate:latest"]
env: {DB: "{url}"} # add --env TRANSACTION=false for migrations without a transaction
