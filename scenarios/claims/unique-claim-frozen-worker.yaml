# yaml-language-server: $schema=../scenario.schema.json
#
# Claim A3: a unique constraint rejects the second claim of a job. A claims it and is
# frozen; B is refused, however long that takes; A wakes up and does the job. The
# same story with locks is gc-pause, the control alternative-no-fault.
name: unique-claim-frozen-worker
summary: A claims a job and is paused; B's claim is rejected; A wakes up and does the job
why: |
  A claim that does not end by itself cannot be lost to a pause.
claims: [A3]
clients: [A, B]
backends: [unique-constraint]
ttl: 200ms
steps:
  - {client: A, do: acquire}
  - {fault: pause, on: A}
  - {client: A, do: write, value: late-of-A, queue: true}
  - {client: B, do: acquire, within: 1.2 ttl, refused: true}
  - {heal: pause}
  - {await: A}
  - {client: A, do: release}
  - {client: B, do: acquire, within: 0s, refused: true}
expect:
  - properties: {mutex: held, fence: held, lease: not applicable, token: not applicable}
    status: pass
