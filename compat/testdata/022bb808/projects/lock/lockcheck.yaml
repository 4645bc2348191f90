# What "lockcheck run" tests. Flags override these fields. Paths are relative to this file.

# The servers that lockcheck starts for your lock, such as redis, redlock or postgres-session:
# "lockcheck list backends" shows all. etcd is built into lockcheck.
backend: etcd
# How many servers. Without this field, the backend decides: etcd has 3.
nodes: 1
# The program that takes and releases your lock. lockcheck starts it once for each client.
client: python3 my_lock.py
# Names or files of scenarios. The suite ci generates hundreds of stories with faults.
scenarios: [ci]
# The lease that clients request. By default, it is short, so that the test ends soon.
# ttl: 2s
