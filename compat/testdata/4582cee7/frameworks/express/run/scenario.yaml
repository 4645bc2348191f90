name: stockroom
summary: "A held back at [UPDATE products …]"
clients: [A, B]
key: k
ttl: 1s
moves:
  - {move: from-post-products-id-reservations}
  - {client: A, move: request-1, fault: overtaking, to: data, command: "UPDATE:products"}
  - {client: B, move: request-1}
  - {client: B, move: retry}
