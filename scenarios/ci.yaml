# yaml-language-server: $schema=./scenario.schema.json
#
# A test of your own lock: `lockcheck run ci --client './my-lock'`. Each scenario lists in
# "excuse" the properties that a correct lock may break there, and why. All other
# violations count. lab/mutants/README.md shows which broken locks it catches.
name: ci
summary: A gate for a lock of your own, of any kind, in about a minute
safe_to: avoid duplicate work
generate: true
scenarios:
  - no-fault
  - contention
  - turns
  - renewals
  - tries
  - long-hold
  - waiters
  - frozen-holder
  - slow-release
  - lost-release-reply
  - lost-release
  - lost-acquire-reply
  - slow-grant
  - dead-acquirer
  - cut-holder
  - cut-acquirer
  - clock-jump
  - two-locks
  - long-wait
