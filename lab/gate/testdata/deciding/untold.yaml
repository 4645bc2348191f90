# {"can":["token","lease","check","lost","keepalive"],"servers":["etcd-1"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, A keep (partition before the answer to POST)"
clients: [A, B, C]
key: job-d3e879b0a
ttl: 1s
backends: [etcd]
resources: [fenced]
violates: mutex
moves:
  - {client: A, move: try}
  - {client: A, move: keep, fault: partition, from: servers, command: POST}
