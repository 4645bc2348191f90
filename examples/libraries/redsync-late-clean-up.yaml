# lockcheck run redsync-late-clean-up.yaml --library redsync
name: redsync-late-clean-up
summary: The delayed clean-up of a refused try deletes the grant of a later try
clients: [A, B, C]
ttl: 2s
moves:
  - {client: A, move: try}
  - {client: B, move: wait, fault: latency, to: redis, command: EVALSHA}
