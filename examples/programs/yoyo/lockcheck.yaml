# yaml-language-server: $schema=../../../docs/program.schema.json
# Needs yoyo (from conda-forge, with setuptools<81) and psql on PATH.
# Finding (7.3.2, fault kill): its lock is a row without a lease, and stays until yoyo break-lock, on purpose. SIGTERM and a
# lost connection do the same.
backend: postgres
once: true
setup: ../steps-setup.sh
invariant: ../steps-check.sh
program: [yoyo, apply, --batch, --no-config-file, --database, "postgresql://{user}:{password}@{address}/{database}", migrations]
