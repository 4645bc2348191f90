# {"can":["lease","keepalive","actors"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, A pass-on"
clients: [A, A2, C]
nodes: {A2: A}
key: job-f881b0a5a
ttl: 1s
backends: [redis]
resources: [fenced]
violates: mutex
moves:
  - {client: A, move: try}
  - {client: A, move: pass-on}
