# yaml-language-server: $schema=../scenario.schema.json
#
# https://github.com/redis/go-redis/issues/2985, "SetNX returning false for new keys"
# (2024). The connection closed after the server had carried out a SETNX. The library
# retries by itself, up to three times, and the second SETNX finds the key of the first:
# the caller is told false, with no error, while the lock is its own.
#
# Kind K3, a retry of what had succeeded. Run with go-redis v9.23.0, its options as they
# come, on Redis 7.0.15: SetNX still answers so. The control is bsm/redislock v0.9.4 on
# the same library under the same fault: its script also accepts its own value. No
# property is violated, since it is over after a lease: the figure freed-after is for how
# long nobody was granted the lock, A included.
name: bug-go-redis-2985
summary: The reply to A's `SETNX` is lost. The library retries, finds A's own key, and reports that the lock is taken. B is refused until the lease expires
why: |
  A retry is only safe if the second attempt knows the first one's mark.
claims: [redis/go-redis#2985]
clients: [A, B, C]
backends: [redis]
ttl: 3s
figures: [freed-after]
steps:
  # It leaves the script of the lock with the server, where there is one.
  - {client: B, do: acquire, within: 0s}
  - {client: B, do: release}
  - {client: C, do: acquire, key: other}
  - {fault: partition, on: A, with: {peers: servers, direction: replies, mode: drop}}
  - {client: A, do: acquire, within: 0s, queue: true, may_fail: true}
  # B waits in vain for another lock, so that A's request is there first.
  - {client: B, do: acquire, key: other, within: 200ms, refused: true}
  # A connection that lost something is reset when this ends.
  - {heal: partition}
  - {await: A}
  - {client: A, do: release, may_fail: true}
  - {client: B, do: acquire, within: 2 ttl, may_fail: true}
  - {client: B, do: release, may_fail: true}
expect:
  - properties: {mutex: held, lease: held}
    status: pass
    figures: {freed-after: ..0.5 ttl}
  - locks: redis
    figures: {freed-after: 0.8 ttl..1.5 ttl}
    why: the plain client releases nothing after an acquire without a response, so the lease must end
  - locks: go-redis-setnx
    figures: {freed-after: 0.8 ttl..1.5 ttl}
    why: the key that refuses everybody was set for A, which was told that it is another's
