# yaml-language-server: $schema=../../../docs/program.schema.json
# Needs Debian's etcdctl.
# Finding (3.4.23; faults cut, freeze and kill-main): etcdctl lock does not watch its session. A question about this has no
# answer: https://github.com/etcd-io/etcd/pull/7983
backend: etcd
ttl: 5s
program: [etcdctl, --endpoints, "{address}", lock, --ttl, 5, job, --, "{payload}"]
