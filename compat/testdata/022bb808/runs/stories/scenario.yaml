name: stories
summary: "A try, A freeze, outlast, A mend, B try (A release before the answer to EVALSHA on redis)"
clients: [A, B, C]
key: job-89c77eeaa
ttl: 1s
backends: [redis]
resources: [fenced]
assume: [keepalive]
violates: lease
moves:
  - {client: A, move: try}
  - {client: A, move: freeze}
  - {move: outlast}
  - {client: A, move: mend}
  - {client: B, move: try, overtaken_by: A, doing: release, from: redis, command: EVALSHA}
