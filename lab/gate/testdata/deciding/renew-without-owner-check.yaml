# {"can":["wait","token","lease","renew","check","lost","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, A renew (partition before the answer to PEXPIRE on redis)"
clients: [A, B, C]
key: job-ccce592ba
ttl: 400ms
backends: [redis]
resources: [fenced]
assume: [keepalive]
violates: mutex
moves:
  - {client: A, move: try}
  - {client: A, move: renew, fault: partition, from: redis, command: PEXPIRE}
