# yaml-language-server: $schema=./scenario.schema.json
#
# What a team gates its own lock with: `lockcheck run ci --client './my-lock'`. Each
# scenario says in "excuse" what a correct lock may break there, and why; all
# else counts. docs/mutants.md shows which broken locks it catches.
name: ci
summary: A gate for a lock of your own, of any kind, in about a minute
scenarios:
  - no-fault
  - contention
  - frozen-holder
  - slow-release
  - lost-release-reply
  - lost-acquire-reply
  - slow-grant
  - dead-acquirer
  - cut-holder
  - cut-acquirer
  - clock-jump
  - two-locks
  - long-wait
