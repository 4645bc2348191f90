# `lockcheck run` starts two replicas of the program, and disturbs one. `lockcheck program --help`
# explains all fields and placeholders. Paths are relative to this file.

# The server of the lock, such as redis or postgres. etcd is built into lockcheck.
backend: etcd
program: [sh, job.sh, "{dir}/invoices"]
env:
  ETCD_URL: "{url}"
# The test stops if the program connects to a database that lockcheck did not start.
confine: true
# The lease that the program takes. Leave it out if the lock ends with its connection.
ttl: 2s
# The program does its job and ends, unlike a daemon.
once: true
# This checks the data after each story, and fails if it is wrong.
invariant: |
  twice=$(sort "{dir}/invoices" | uniq -d)
  test -z "$twice" || { echo "two invoices have the number $twice"; exit 1; }
