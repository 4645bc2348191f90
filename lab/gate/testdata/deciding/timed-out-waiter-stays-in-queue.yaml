# {"can":["wait","token","lease","renew","check","lost","keepalive"],"servers":["etcd-1"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "C try"
clients: [A, B, C]
key: job-db719124a
ttl: 1s
backends: [etcd]
resources: [fenced]
assume: [keepalive]
violates: liveness
moves:
  - {client: C, move: try}
