# yaml-language-server: $schema=../scenario.schema.json
#
# If a ZooKeeper server is cut off from the others, it notices only after syncLimit ticks.
# Until then, it tells its clients that their sessions are alive. The leader ends a session that
# it has not heard of for the TTL, and deletes its nodes. So B is granted the lock, while A is
# healthy and connected, and is told that it holds the lock. That can happen if the TTL is
# shorter than syncLimit ticks. With ZooKeeper's sample configuration, that is any TTL below 10
# seconds. zookeeper-1 does not lead, because the server with the highest id wins the first
# election. The control is no-fault.
name: zookeeper-holder-in-minority
summary: The holder's ZooKeeper server is partitioned from the other servers. That server keeps telling the holder that its session is alive
why: |
  A lock that depends on a session is lost when the majority ends the session, not when the
  client hears of it.
clients: [A, B]
backends: [zookeeper]
ttl: 1s
violates: mutex
nemesis: # each client reaches only the servers on its side of the partition
  - {fault: refuse, on: A, with: {peers: "zookeeper-2,zookeeper-3"}, when: check, by: A}
  - {fault: refuse, on: B, with: {peers: zookeeper-1}, when: check, by: A}
steps:
  - {client: A, do: check} # triggers the nemesis
  - {await: refuse}
  - {client: A, do: acquire, within: 30s}
  - {client: A, do: write, value: first-of-A}
  - {fault: partition, on: zookeeper-1, with: {peers: "zookeeper-2,zookeeper-3"}}
  - {client: B, do: acquire, within: 10 ttl}
  - {client: A, do: check}
  - {client: B, do: write, value: first-of-B}
  - {client: A, do: write, value: late-of-A, may_fail: true}
  - {heal: partition}
  - {client: B, do: release}
  - {client: A, do: release, may_fail: true}
expect:
  - properties: {mutex: violated, fence: violated, lease: held, token: held}
    status: violation
    why: A's server does not know yet that the others have ended A's session
  - resources: [fenced, fenced-reads, postgres]
    properties: {fence: held}
    why: A's late write carries the older token and is rejected
