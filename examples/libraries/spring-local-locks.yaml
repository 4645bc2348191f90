# lockcheck run spring-local-locks.yaml --library spring-integration-jdbc@7.1.0
name: spring-local-locks
summary: Two threads block each other on different keys
clients: [A, A2, C]
nodes: {A2: A}
ttl: 3s
moves:
  - {client: A, move: try}
  - {client: A, move: work-beside}
