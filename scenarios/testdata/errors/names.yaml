name: "GC\tPause"
clients: [A, A, nemesis, ""]
ttl: 1 ttl
violates: mutexes
steps: []
