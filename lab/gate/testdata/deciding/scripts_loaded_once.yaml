# {"can":["lease"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: restart
clients: [A, B, C]
key: job-1ac50d7fa
ttl: 1.6s
backends: [redis]
resources: [fenced]
violates: liveness
moves:
  - {move: restart}
