name: "GC\tPause"
clients: [A, nemesis]
ttl: 1 ttl
steps: []
