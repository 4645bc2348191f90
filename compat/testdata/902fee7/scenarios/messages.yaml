name: messages
summary: The answer to A's acquire is late
clients: [A, B]
steps:
  - {client: A, do: acquire}
  - {client: A, do: release}
  - {client: B, do: acquire}
  - {client: B, do: release}
messages:
  - {fault: latency, client: A, do: acquire, from: redis, message: 1}
