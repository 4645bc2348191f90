# {"can":["wait","token","lease","renew","check","lost","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, A renew (pause before the answer to EVALSHA on redis)"
clients: [A, B, C]
key: job-59ec0a9fa
ttl: 400ms
backends: [redis]
resources: [fenced]
assume: [keepalive]
violates: mutex
moves:
  - {client: A, move: try}
  - {client: A, move: renew, fault: pause, from: redis, command: EVALSHA}
