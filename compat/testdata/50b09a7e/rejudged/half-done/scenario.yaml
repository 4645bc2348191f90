name: harness
summary: "A killed at [UPDATE accounts …]"
clients: [A, B]
key: k
ttl: 1s
moves:
  - {client: A, move: request-1, fault: overtaking, to: postgres, command: "UPDATE:accounts", message: 2}
  - {client: A, move: kill}
  - {client: B, move: request-1}
  - {client: B, move: retry}
