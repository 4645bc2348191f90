# lockcheck run spring-kept-row.yaml --library spring-integration-jdbc@7.1.0
name: spring-kept-row
summary: An unlock deletes no row while its thread holds certain other keys
clients: [A, B, C]
ttl: 15s # the hundreds of locks must be taken within one lease
moves:
  - {client: A, move: try}
  - {client: A, move: take-hundreds}
