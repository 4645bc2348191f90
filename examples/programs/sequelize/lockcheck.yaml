# yaml-language-server: $schema=../../../docs/program.schema.json
backend: postgres
once: true
setup: ../steps-setup.sh
program: [sequelize-cli, "db:migrate", --url, "{url}"]
