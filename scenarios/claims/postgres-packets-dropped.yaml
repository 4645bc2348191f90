# yaml-language-server: $schema=../scenario.schema.json
#
# Claim P6: what frees the session lock of a client that is gone is TCP. All packets
# between A and the server are dropped, so that their connection is half open, and
# the server's keepalives go unanswered: the first after a second without
# traffic, two more a second apart, and after four seconds the lock is free. Linux
# sends none as long as something that the server sent is not acknowledged, such as
# its last answer if the cut comes within the 40 ms for which a client may put
# that off; then tcp_user_timeout decides, so both are needed. The lease
# is so long that the limit for idle sessions, which lockcheck's client sets to it,
# does not matter. The control is postgres-packets-dropped-default.
name: postgres-packets-dropped
summary: The network drops all packets of a client that holds a session-level lock. The server's TCP keepalives fail, so the server ends the session and frees the lock
why: |
  A session lock has no lease: nobody decides how long a client that is gone
  keeps it, but the settings of the server's sockets.
claims: [P6]
clients: [A, B]
ttl: 120s
backends: [postgres-session]
settings: {tcp_keepalives_idle: "1", tcp_keepalives_interval: "1", tcp_keepalives_count: "3", tcp_user_timeout: "4000"}
violates: mutex
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {fault: packets, on: A, with: {peers: postgres}}
  - {client: B, do: acquire, within: 10s}
  - {client: B, do: write, value: first-of-B}
  - {client: A, do: write, value: late-of-A}
  - {heal: packets}
  - {client: B, do: release}
  - {client: A, do: release, may_fail: true}
expect:
  - properties: {mutex: violated, fence: violated, lease: not applicable, token: not applicable}
    status: violation
    why: nobody told A, whose session ended behind the partition
