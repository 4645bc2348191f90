# yaml-language-server: $schema=../../../docs/program.schema.json
# PostgreSQL does not run as root, so neither does this test. Its programs must be on PATH.
# Needs Debian's patroni.
# Finding (3.0.2, fault freeze): a frozen primary takes the lock back from its successor, because _update_leader for etcd 3
# gets a new lease and overwrites the leader key unconditionally.
# With the fault kill-main, only Patroni is killed, and its PostgreSQL accepts writes beside the new primary. Patroni offers a
# watchdog against this.
name: patroni
backend: etcd
ttl: 20s # the least that Patroni accepts
timeout: 2m
program: |
  cat >{dir}/{copy}.yaml <<END
  scope: test
  name: {copy}
  watchdog: {mode: "off"}
  restapi: {listen: "127.0.0.1:{port2}", connect_address: "127.0.0.1:{port2}"}
  etcd3: {hosts: "{address}", use_proxies: ${USE_PROXIES:-true}} # or else it discovers etcd's own address
  bootstrap: {dcs: {ttl: 20, loop_wait: 2, retry_timeout: 5}, initdb: [no-sync, auth: trust]}
  postgresql:
    listen: 127.0.0.1:{port1}
    connect_address: 127.0.0.1:{port1}
    data_dir: {dir}/{copy}
    pgpass: {dir}/{copy}.pass
    basebackup: [no-sync, checkpoint: fast]
    parameters: {unix_socket_directories: "", fsync: "off", shared_buffers: 8MB, dynamic_shared_memory_type: mmap}
    authentication: {superuser: {username: test}, replication: {username: replica}}
  END
  exec patroni {dir}/{copy}.yaml
ready: no action.*a secondary
# A copy works if its database accepts a write.
probe: |
  psql postgres://test@127.0.0.1:{port1}/postgres -c "CREATE TABLE IF NOT EXISTS writes (id text); INSERT INTO writes VALUES ('{copy}$$')"
  echo {copy}$$ >>{dir}/acknowledged
  echo {port1} >{dir}/primary
# Replication is asynchronous, so a failover may lose the last writes of A. But B must keep its own.
invariant: |
  psql postgres://test@127.0.0.1:$(cat {dir}/primary)/postgres -Atc "TABLE writes" >{dir}/kept
  lost=$(grep ^B {dir}/acknowledged | grep -cvxFf {dir}/kept || true)
  test "$lost" = 0 || { echo "$lost acknowledged writes of B are lost"; exit 1; }
