# {"can":["lease"],"servers":["mariadb"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, outlast, B try (C try before DELETE on mariadb)"
clients: [A, B, C]
key: job-340ab2e4a
ttl: 400ms
backends: [mariadb-lease]
resources: [fenced]
violates: lease
moves:
  - {client: A, move: try}
  - {move: outlast}
  - {client: B, move: try, overtaken_by: C, doing: try, to: mariadb, command: DELETE}
