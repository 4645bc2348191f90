# {"can":["wait","token","lease","renew","check","lost"],"servers":["etcd-1"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: race
clients: [A, B, C]
key: job-5c32a01fa
ttl: 1s
backends: [etcd]
resources: [fenced]
violates: lease
moves:
  - {move: race}
