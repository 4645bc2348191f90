# yaml-language-server: $schema=../scenario.schema.json
#
# Claim E5: the minority side of an etcd cluster can neither write nor renew. The leader
# is cut off from the other members together with the holder, so that the holder has a
# server that takes its connections. The others elect a new leader, which gives every
# lease its full time again, and then grant the lock to B. What A asks of the old leader
# at once, to renew, that may still answer with ok, until it notices that it leads
# nobody; then no more, and A's session says that it is over. Connections are refused
# and not held, since etcd's client waits for ever on one that is silent. The control is
# no-fault.
name: etcd-holder-in-minority
summary: The holder A and etcd's leader are partitioned from the other servers. Those servers elect a new leader, and grant the lock to B after A's lease has expired
why: |
  A leader that does not know that it was deposed must not keep a lock alive.
claims: [E5]
clients: [A, B]
backends: [etcd]
ttl: 1s
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {fault: partition, on: [A, leader], with: {shape: split, groups: "A,leader|B,followers", mode: refuse}}
  - {client: A, do: renew, may_fail: true}
  # What is asked of a member before it knows a leader is lost, and takes six seconds.
  - {await: leader}
  - {client: B, do: acquire, within: 10 ttl}
  - {client: B, do: write, value: first-of-B}
  - {heal: partition}
  - {client: A, do: check}
  - {client: B, do: release}
  - {client: A, do: release, may_fail: true}
expect:
  - properties: {lease: held, token: held, fence: held}
    figures: {freed-after: 1 ttl..}
    why: |
      The promise was kept over the change of leader. Whether A's session tells A of
      its loss before B is granted the lock, and so mutex, is chance.
