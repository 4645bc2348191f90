# {"can":["wait","token","lease","renew","check","lost","keepalive","durable"],"servers":["etcd-1"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, A renew (latency before Lease/LeaseKeepAlive)"
clients: [A, B, C]
key: job-f3792ac6a
ttl: 1s
backends: [etcd]
resources: [fenced]
violates: mutex
moves:
  - {client: A, move: try}
  - {client: A, move: renew, fault: latency, to: servers, command: "Lease/LeaseKeepAlive"}
