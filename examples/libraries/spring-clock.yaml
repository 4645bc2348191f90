# lockcheck run spring-clock.yaml --library spring-integration-jdbc
name: spring-clock
summary: A client whose clock is ahead takes a holder's lock
clients: [A, B, C]
ttl: 10s
moves:
  - {client: B, move: clock-ahead}
  - {client: A, move: try}
  - {client: B, move: try}
