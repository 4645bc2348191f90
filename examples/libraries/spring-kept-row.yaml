# lockcheck run spring-kept-row.yaml --library spring-integration-jdbc@7.1.0
name: spring-kept-row
summary: An unlock deletes no row while its thread holds certain other keys
clients: [A, B, C]
ttl: 3s
moves:
  - {client: A, move: try}
  - {client: A, move: take-hundreds}
