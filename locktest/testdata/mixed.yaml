name: mixed
summary: The lock under test takes turns with lockcheck's own client
why: Both use the same key, so each must exclude the other.
clients: [A, B]
as: {B: redis}
ttl: 10s
steps:
  - {client: A, do: acquire}
  - {client: B, do: acquire, within: 0s, refused: true}
  - {client: A, do: release}
  - {client: B, do: acquire}
  - {client: A, do: acquire, within: 0s, refused: true}
  - {client: B, do: release}
expect:
  - status: pass
