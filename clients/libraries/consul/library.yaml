# The adapter needs no package. It sets LockDelay to 0 in place of 15 s.
summary: a key that a session acquires, through Consul's HTTP API
manual: https://developer.hashicorp.com/consul/api-docs/session
ecosystem: npm
adapter: [../../node/consul.js]
server: consul
lease: 10s # there is no default; this is the shortest TTL that a server accepts by default
