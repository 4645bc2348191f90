# yaml-language-server: $schema=./scenario.schema.json
#
# A test of your own lock: `lockcheck run ci --client './my-lock'` plays generated stories, see
# docs/reference/stories.md. With --named it runs these scenarios. Each lists in "excuse" the properties
# that a correct lock may break there, and why. All other violations count.
name: ci
summary: A gate for a lock of any kind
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
