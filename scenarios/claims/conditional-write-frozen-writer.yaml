# yaml-language-server: $schema=../scenario.schema.json
#
# Claim A2: a write on the condition that the version is the one that was read. A reads
# and is frozen before its write; B reads, writes, and is done. A wakes up, its write
# meets another version and changes nothing; it reads again, and then its write is
# accepted. The same story with locks is gc-pause, the control alternative-no-fault.
name: conditional-write-frozen-writer
summary: A is paused between its read and its write, and B writes meanwhile. A's late write is rejected. A reads again, and its second write succeeds
why: |
  A paused process cannot overwrite newer data, whatever it believes.
claims: [A2]
clients: [A, B]
backends: [conditional-write]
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
  - {client: A, do: acquire}
  - {client: A, do: write, value: retry-of-A}
  - {client: A, do: release}
expect:
  - properties: {fence: held, lease: not applicable, token: not applicable, mutex: any}
    why: acquire excludes nobody, it reads the version
