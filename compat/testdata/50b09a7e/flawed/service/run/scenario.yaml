name: seats
summary: "A held back at [RPUSH bookings]"
clients: [A, B]
key: k
ttl: 1s
moves:
  - {client: A, move: request-1, fault: overtaking, to: redis, command: "RPUSH:bookings"}
  - {client: B, move: request-1}
  - {client: B, move: retry}
