name: worker
summary: "A held back after [LINDEX queue]"
clients: [A, B]
key: k
ttl: 1s
moves:
  - {client: A, move: work, fault: overtaking, from: redis, command: "LINDEX:queue"}
  - {client: B, move: turn}
