# {"can":["wait","token","lease","renew","check","lost","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: contend
clients: [A, B, C]
key: job-242c1820a
ttl: 400ms
backends: [redis]
resources: [fenced]
assume: [keepalive]
violates: lease
moves:
  - {move: contend}
