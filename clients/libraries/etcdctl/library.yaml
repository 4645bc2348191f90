summary: the command etcdctl lock of this machine
manual: https://github.com/etcd-io/etcd/tree/main/etcdctl
ecosystem: system
adapter: [../../shell/etcdctl.sh]
programs: [etcdctl, jq, curl]
backends: [etcd]
lease: 10s
ttl: 1s
departures:
  - The command cannot try once, so a try interrupts it after half a second.
expected: [] # it passes
