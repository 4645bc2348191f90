# {"can":["lease","reentrant"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "B try, B re-enter, B release"
clients: [A, B, C]
key: job-59d7d73da
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: lease
moves:
  - {client: B, move: try}
  - {client: B, move: re-enter}
  - {client: B, move: release}
