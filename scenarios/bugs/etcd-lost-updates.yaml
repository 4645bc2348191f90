# yaml-language-server: $schema=../scenario.schema.json
#
# What Jepsen did on etcd 3.4.3 in January 2020: an in-memory set is protected by a
# lock of etcd with a lease of 2 s; five clients, each of one member, read it, sleep for
# up to 2 s, and write it with an element added, while members are paused every 5 s.
# There about 18 % of the acknowledged updates were lost. Here a read and the write
# after it stand for the set before and after, and the figure lost-updates counts
# the elements that are not there in the end. docs/track-record.md has what came out; the
# control is contention.
name: etcd-lost-updates
summary: Five clients add elements to a shared set, under an etcd lock with a lease of 2 s. Every 10 s, some etcd servers are paused for 5 s
why: |
  A lock that is right nearly always loses a good part of the updates when it is not,
  and nothing says so at the time.
claims: [E4, E5]
backends: [etcd-member-unchecked, etcd-member, etcd]
resources: [unfenced, fenced, fenced-reads]
ttl: 2s
workload: {clients: 5, wait: 20s, work: 1s, vary: 100, body: rmw, for: 120s}
nemesis:
  - {fault: pause, on: minority, at: 5s, for: 5s}
  - {fault: pause, on: leader, at: 15s, for: 5s}
  - {fault: pause, on: minority, at: 25s, for: 5s}
  - {fault: pause, on: majority, at: 35s, for: 5s}
  - {fault: pause, on: minority, at: 45s, for: 5s}
  - {fault: pause, on: leader, at: 55s, for: 5s}
  - {fault: pause, on: minority, at: 65s, for: 5s}
  - {fault: pause, on: majority, at: 75s, for: 5s}
  - {fault: pause, on: minority, at: 85s, for: 5s}
  - {fault: pause, on: leader, at: 95s, for: 5s}
  - {fault: pause, on: minority, at: 105s, for: 5s}
  - {fault: pause, on: majority, at: 115s, for: 5s}
figures: [lost-updates]
expect:
  - resources: unfenced
    properties: {token: held}
    why: whether updates are lost in a single run is chance; docs/track-record.md has the rate
  - resources: fenced
    properties: {token: held, fence: held}
    why: |
      The write of a holder that was overtaken is rejected only if a newer one has written
      before; if that has just read, it overwrites what it has not read.
  - resources: fenced-reads
    properties: {token: held, fence: held, state: held}
    figures: {lost-updates: "0"}
    why: a holder that was overtaken is rejected as soon as a newer one has read
