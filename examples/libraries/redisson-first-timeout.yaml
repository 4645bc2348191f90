# lockcheck run redisson-first-timeout.yaml --library redisson-fair@4.8.0
name: redisson-first-timeout
summary: A waiter whose first call has timed out stays in the queue
clients: [A, B, C]
ttl: 6s
moves:
  - {client: A, move: try}
  - {client: B, move: wait-once, fault: withhold, from: servers, command: EVALSHA}
