# yaml-language-server: $schema=../scenario.schema.json
#
# A is cut off from the lock's servers while it holds the lock, but still reaches the
# resource. A client that keeps a deadline or sends loss notices must know that its lease
# may have ended before B is granted the lock. Other clients are excused, because nobody
# tells them.
name: cut-holder
summary: A is partitioned from the servers while it holds the lock. A must stop acting as the holder before B gets the lock
why: |
  A client that hears nothing from the service can still read its own clock.
clients: [A, B]
resources: [fenced]
ttl: 600ms
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {fault: partition, on: A, with: {peers: servers, mode: hold}}
  - {client: B, do: acquire, within: 20 ttl}
  - {client: B, do: write, value: first-of-B}
  - {client: A, do: check, may_fail: true}
  - {await: one-holder}
  - {client: B, do: release, may_fail: true}
  - {heal: partition}
excuse:
  - properties: [mutex]
    without: [lost, deadline]
    unnoticeable: true
    why: nobody tells a client of its loss if it neither keeps a deadline nor watches the lock
expect:
  - traits: lease
    properties: {lease: held}
  - traits: token
    properties: {fence: held, token: held}
    why: a late write carries the older token and is rejected
  # There is no expectation for mutex if a client renews in the background. etcd's library,
  # for example, checks only once a second whether its lease has ended.
  - traits: deadline
    properties: {mutex: held}
    why: the client gives the lock up when its own deadline has passed
  - traits: session
    properties: {mutex: held}
    why: the client gives the lock up by its own clock, before the server ends the silent session
