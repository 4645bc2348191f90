# yaml-language-server: $schema=../scenario.schema.json
#
# One client takes locks that nobody else wants, writes and releases, as fast as it can. It uses
# many names, because some alternatives to a lock grant each name only once.
name: uncontended
summary: One client acquires, writes and releases again and again, as fast as it can
why: |
  Most of the time nobody contends, so this is what a lock usually costs.
alone: true
workload: {clients: 1, keys: 10000, wait: 0s, for: 2s}
figures: [grants-per-second]
expect:
  - properties: {mutex: held, fence: held}
    status: pass
