# `lockcheck run` starts two replicas of the service, and lets requests overlap. Their responses and the data must
# be those of one request after another. `lockcheck program --help` explains all fields and placeholders.

# The server of the lock, such as redis or postgres. etcd is built into lockcheck.
backend: etcd
# A second server for the data, at {data.url}, and the command that creates its tables and rows.
# data: postgres
# setup: psql "{data.url}" -f schema.sql
program: [python3, shop.py]
env:
  PORT: "{port1}"
  ETCD_URL: "{url}"
  # lockcheck stands in for an outside API, and counts its calls.
  MAIL_URL: "{api}"
# The test stops if the service connects to a database that lockcheck did not start.
confine: true
# Each request meets itself and the others. A curl command or a .http file works too.
request:
  - 'POST /orders {"customer": "ada"}'
# This runs once. The requests can use the fields of its response.
# prepare: 'POST /login {"user": "ada"}'
# header: "Authorization: Bearer $token"
