# lockcheck run redisson-unconfirmed.yaml --library redisson@3.19.1 --backend redis-sentinel
name: redisson-unconfirmed
summary: An acquire that no replica confirms throws, and counts all the same
clients: [A, B, C]
ttl: 8s
moves:
  - {move: lag}
  - {client: A, move: try}
  - {client: A, move: carry-on}
