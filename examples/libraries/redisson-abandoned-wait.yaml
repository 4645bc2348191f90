# lockcheck run redisson-abandoned-wait.yaml --library redisson-fair@4.6.1
name: redisson-abandoned-wait
summary: A waiter whose call has timed out stays in the queue
clients: [A, B, C]
ttl: 6s
moves:
  - {client: A, move: try}
  - {client: B, move: wait-once, fault: withhold, from: servers, command: EVALSHA, message: 2}
