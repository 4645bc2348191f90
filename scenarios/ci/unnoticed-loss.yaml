# yaml-language-server: $schema=../scenario.schema.json
#
# B takes and releases the lock while A is frozen, so the lock is free when A runs again. A
# client that renews in the background and sends loss notices must report the loss, and must not
# silently take the lock again.
name: unnoticed-loss
summary: B holds the lock briefly while A is paused; A must learn that it has lost the lock
why: |
  What A read before the freeze may be out of date, even if nobody holds the lock now.
clients: [A, B]
ttl: 600ms
steps:
  - {client: A, do: acquire}
  - {fault: pause, on: A}
  - {client: B, do: acquire, within: 20 ttl}
  - {client: B, do: release, may_fail: true}
  - {heal: pause}
  - {client: B, do: acquire, key: other}
  # A waits in vain for another lock, so that it has time to renew the first.
  - {client: A, do: acquire, key: other, within: 0.5 ttl, may_fail: true}
  - {client: A, do: release, key: other, may_fail: true}
  - {client: B, do: release, key: other, may_fail: true}
  # B waits this long only if A has taken the lock again.
  - {client: B, do: acquire, within: 2 ttl, may_fail: true}
  - {client: B, do: release, may_fail: true}
  - {client: A, do: release, may_fail: true}
excuse:
  - properties: [mutex]
    unnoticeable: true
    why: a paused client cannot notice that its lease ends
expect:
  - status: pass
