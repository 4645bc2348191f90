# yaml-language-server: $schema=../scenario.schema.json
#
# The late holder. A is frozen past the end of its lease, and B is granted the lock. When
# A runs again, it renews and releases the lock that it has lost. Neither may affect B's
# lock, so C must be refused afterwards.
#
# Two violations are excused. A frozen client cannot notice that it lost the lock, so it
# may believe that it holds the lock while B does. And a resource without fencing tokens
# cannot recognize A's late write; with tokens, it must reject the write.
name: frozen-holder
summary: A is paused until its lease has expired and B holds the lock. A then writes, renews and releases. B must keep the lock, so C must be refused
why: |
  What a client does after it lost the lock must not harm the next holder.
clients: [A, B, C]
resources: [fenced]
ttl: 600ms
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {fault: pause, on: A}
  - {client: A, do: write, value: late-of-A, queue: true, may_fail: true}
  - {client: B, do: acquire, within: 20 ttl}
  - {client: B, do: write, value: first-of-B}
  # After a wait, nobody may know when B's lease began. A grant without a wait has an exact one.
  - {client: B, do: release, may_fail: true}
  - {client: B, do: acquire, within: 1 ttl, may_fail: true}
  - {heal: pause}
  - {await: A}
  - {client: A, do: check, may_fail: true}
  - {client: A, do: renew, may_fail: true}
  - {client: B, do: renew, may_fail: true}
  - {client: A, do: release, may_fail: true}
  - {client: C, do: acquire, within: 0s, may_fail: true}
  - {client: C, do: write, value: first-of-C, may_fail: true}
  - {client: B, do: write, value: second-of-B, may_fail: true}
  - {client: B, do: release, may_fail: true}
  - {client: C, do: release, may_fail: true}
excuse:
  - properties: [mutex]
    unnoticeable: true
    why: a paused client cannot notice that its lease ends
  - properties: [fence]
    without: [token]
    why: a resource that gets no token has nothing to compare
expect:
  - traits: lease
    properties: {lease: held}
  - traits: token
    properties: {fence: held, token: held}
    why: a late write carries the older token and is rejected
