# {"can":["token","lease","check","lost","keepalive"],"servers":["etcd-1"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, A release (reset before POST)"
clients: [A, B, C]
key: job-62f745baa
ttl: 1s
backends: [etcd]
resources: [fenced]
violates: liveness
moves:
  - {client: A, move: try}
  - {client: A, move: release, fault: reset, to: servers, command: POST}
