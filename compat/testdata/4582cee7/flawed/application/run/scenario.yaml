name: seats
summary: "A held back at [RPUSH bookings:f889d7…]"
clients: [A, B]
key: k
ttl: 1s
moves:
  - {move: from-post-shows-id-bookings}
  - {client: A, move: request-1, fault: overtaking, to: redis, command: "RPUSH:bookings:*"}
  - {client: B, move: request-1}
  - {client: B, move: retry}
