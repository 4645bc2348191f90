# {"can":["wait","token","lease","renew","check","lost"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, B give-up, A keep"
clients: [A, B, C]
key: job-22b132f6a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: lease
moves:
  - {client: A, move: try}
  - {client: B, move: give-up}
  - {client: A, move: keep}
