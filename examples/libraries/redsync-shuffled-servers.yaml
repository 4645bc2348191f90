# lockcheck run redsync-shuffled-servers.yaml --library redsync@4.13.0 --variant shuffled --backend redlock
name: redsync-shuffled-servers
summary: Two goroutines shuffle one shared list of servers
clients: [A, A2, B]
nodes: {A2: A}
ttl: 2s
moves:
  - {move: contend}
