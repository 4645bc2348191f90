name: disconnect
summary: Containers freeze and leave their networks, and the lock works afterwards
clients: [A, B]
ttl: 2m
steps:
  - {client: A, do: acquire}
  - {fault: pause, on: A}
  - {client: B, do: acquire, within: 0s, refused: true}
  - {heal: pause}
  - {client: A, do: write}
  - {client: A, do: release}
  - {fault: disconnect, on: [redis, B], with: {network: clients}}
  - {heal: disconnect}
  - {client: B, do: acquire, within: 30s}
  - {client: B, do: write}
  - {client: B, do: release}
  - {fault: kill, on: A}
