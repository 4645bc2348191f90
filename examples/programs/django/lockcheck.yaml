# yaml-language-server: $schema=../../../docs/program.schema.json
name: django
backend: postgres
once: true
setup: ../steps-setup.sh
program: [django-admin, migrate, --settings, settings, --pythonpath, .]
env: {PGHOST: "{host}", PGPORT: "{port}", PGUSER: "{user}", PGPASSWORD: "{password}", PYTHONDONTWRITEBYTECODE: 1}
