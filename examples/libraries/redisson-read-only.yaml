# lockcheck run redisson-read-only.yaml --library redisson --backend redis-sentinel
name: redisson-read-only
summary: One READONLY makes an acquire count several times, and the call still throws
clients: [A, B, C]
ttl: 8s
moves:
  - {client: A, move: try, fault: error, error: READONLY, to: servers, command: EVALSHA}
  - {client: A, move: carry-on}
