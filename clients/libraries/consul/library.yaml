# The adapter needs no package.
summary: a key that a session acquires, through Consul's HTTP API
manual: https://developer.hashicorp.com/consul/api-docs/session
ecosystem: npm
adapter: [../../node/consul.js]
server: consul
lease: 10s # there is no default; this is the shortest TTL that a server accepts by default
departures:
  - LockDelay is 0, in place of 15 s.
  - Each request has a timeout of 5 s.
expected: [] # it passes
