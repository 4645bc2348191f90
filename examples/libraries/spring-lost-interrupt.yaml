# lockcheck run spring-lost-interrupt.yaml --library spring-integration-redis@7.2.0 --repeat 5
# The moment of each interrupt is random, so a single run may miss the wait.
name: spring-lost-interrupt
summary: An interrupted wait throws another exception, and clears the interrupt
clients: [A, B, C]
ttl: 2s
moves:
  - {client: A, move: try}
  - {client: B, move: cancel-at-grant}
