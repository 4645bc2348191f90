# yaml-language-server: $schema=../../../docs/program.schema.json
# Needs django-admin (from conda-forge) and psql on PATH.
# Finding (6.0.3, fault overtake): Django takes no lock, and decides what is pending before it begins. One of two runs also
# fails if both create Django's own table (2 of 2 runs). Django advises against parallel runs:
# https://forum.djangoproject.com/t/add-unique-key-for-django-migration-tracking-model/21283
name: django
backend: postgres
once: true
setup: ../steps-setup.sh
program: [django-admin, migrate, --settings, settings, --pythonpath, .]
env: {PGHOST: "{host}", PGPORT: "{port}", PGUSER: "{user}", PGPASSWORD: "{password}", PYTHONDONTWRITEBYTECODE: 1}
