name: billing
summary: "A held back at [RPUSH invoices]"
clients: [A, B]
key: k
ttl: 1s
moves:
  - {client: A, move: request-1, fault: overtaking, to: redis, command: "RPUSH:invoices"}
  - {client: B, move: request-1}
  - {client: B, move: retry}
