name: stories
summary: "A try, A freeze, outlast, A mend, B visit, A release (C try before DEL on redis)"
clients: [A, B, C]
key: job-f3ccfc44a
ttl: 400ms
backends: [redis]
resources: [fenced]
assume: [keepalive]
violates: release
moves:
  - {client: A, move: try}
  - {client: A, move: freeze}
  - {move: outlast}
  - {client: A, move: mend}
  - {client: B, move: visit}
  - {client: A, move: release, overtaken_by: C, doing: try, to: redis, command: DEL}
