# {"can":["lease","actors"],"servers":["postgres"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: race
clients: [A, A2, C]
nodes: {A2: A}
key: job-9d394cb7a
ttl: 400ms
backends: [postgres-lease]
resources: [fenced]
violates: lease
moves:
  - {move: race}
