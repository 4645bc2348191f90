# {"can":["wait","lease","keepalive"],"servers":["zookeeper-1"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, B wait, B cut, A release, A try, B mend"
clients: [A, B, C]
key: job-84e9dacaa
ttl: 1s
backends: [zookeeper]
resources: [fenced]
violates: liveness
moves:
  - {client: A, move: try}
  - {client: B, move: wait}
  - {client: B, move: cut}
  - {client: A, move: release}
  - {client: A, move: try}
  - {client: B, move: mend}
