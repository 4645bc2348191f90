# yaml-language-server: $schema=./scenario.schema.json
#
# One client takes locks that nobody else wants, writes and releases, as fast as it
# can. Each time it is another lock, so that it can be told of those too that grant
# each lock once.
name: uncontended
summary: One client acquires, writes and releases again and again, as fast as it can
why: |
  What a lock costs when it is not needed is what it costs most of the time.
alone: true
workload: {clients: 1, keys: 10000, wait: 0s, for: 2s}
figures: [grants-per-second]
expect:
  - properties: {mutex: held, fence: held}
    status: pass
