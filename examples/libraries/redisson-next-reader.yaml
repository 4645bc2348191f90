# lockcheck run redisson-next-reader.yaml --library redisson-read-write@4.6.1
name: redisson-next-reader
summary: After a re-entrant reader, the lease of the next thread is not renewed
clients: [A, A2, C]
nodes: {A2: A}
ttl: 3s
moves:
  - {client: A, move: try-shared}
  - {client: A, move: pass-on}
