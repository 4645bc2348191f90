# yaml-language-server: $schema=../scenario.schema.json
#
# Claim A1 under the fault that breaks every lock without tokens: A is frozen before
# its write, B does the job, A wakes up and writes. A is told that it is done, and
# its write has no effect. The same story with locks is gc-pause, the control
# alternative-no-fault.
name: idempotency-key-frozen-writer
summary: A is paused before its write; B does the job; A's late write has no effect
why: |
  What a lock cannot promise of a client that stands still, this does.
claims: [A1]
clients: [A, B]
backends: [idempotency-key]
steps:
  - {client: A, do: acquire}
  - {fault: pause, on: A}
  - {client: A, do: write, value: late-of-A, queue: true, refused: true}
  - {client: B, do: acquire}
  - {client: B, do: write, value: first-of-B}
  - {client: B, do: release}
  - {heal: pause}
  - {await: A}
  - {client: A, do: release}
expect:
  - properties: {fence: held, lease: not applicable, token: not applicable, mutex: any}
    why: acquire excludes nobody, it only says what the job is
