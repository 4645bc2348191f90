# yaml-language-server: $schema=../../../docs/program.schema.json
# Needs sequelize-cli (from npm) and psql on PATH.
# Finding (6.6.5, fault overtake): it takes no lock, and decides what is pending before it begins. Sequelize advises against
# parallel runs: https://github.com/sequelize/umzug/issues/59
backend: postgres
once: true
setup: ../steps-setup.sh
program: [sequelize-cli, "db:migrate", --url, "{url}"]
