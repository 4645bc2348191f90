# {"can":["wait","token","lease","renew","check","lost"],"servers":["etcd-1"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, B wait, A keep, A release"
clients: [A, B, C]
key: job-587ae5a5a
ttl: 1s
backends: [etcd]
resources: [fenced]
violates: lease
moves:
  - {client: A, move: try}
  - {client: B, move: wait}
  - {client: A, move: keep}
  - {client: A, move: release}
