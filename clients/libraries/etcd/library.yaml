manual: https://pkg.go.dev/go.etcd.io/etcd/client/v3/concurrency
ecosystem: go
package: go.etcd.io/etcd/client/v3
driver: true
version: 3.7.5
since: 3.5.0
backends: [etcd]
lease: 60s # of a session
ttl: 1s
departures:
  - &session Each acquire has its own session, which the adapter closes after a release or a failed acquire.
  - Each call has a deadline of 5 s, or of three leases in a replay, in addition to its waiting time.
locks:
  - name: etcd
    summary: the Mutex of etcd's package concurrency
    hooks:
      - go.etcd.io/etcd/client/v3/concurrency/mutex.go
      - go.etcd.io/etcd/client/v3/concurrency/session.go
      - go.etcd.io/etcd/client/v3/concurrency/key.go
    adapter: [../../go/etcd/main.go]
    expected:
      - property: mutex
        cause: late answer
        calls: [acquire]
        kind: defect
        why: Lock reports success however long its last response took, also after the session has ended.
        source: concurrency/mutex.go, Mutex.Lock
      - property: mutex
        cause: held on while cut off
        calls: [no call]
        may-occur: true
        kind: defect
        why: The client counts a lease from the response to its renewal and checks it once a second, so it reports a loss up to a second late.
        source: lease.go, recvKeepAlive and deadlineLoop
  - name: etcd-read-write
    summary: etcd's experimental RWMutex
    hooks:
      - go.etcd.io/etcd/client/v3/concurrency/session.go
      - go.etcd.io/etcd/client/v3/experimental/recipes/rwmutex.go
      - go.etcd.io/etcd/client/v3/experimental/recipes/key.go
      - go.etcd.io/etcd/client/v3/experimental/recipes/wait.go
    adapter: [../../go/etcdrw/main.go]
    departures:
      - *session
      - The recipe takes no context and cannot give up, so the adapter limits its waiting time, and gives each call a deadline of 5 s more.
    expected:
      - property: mutex
        cause: late answer
        calls: [acquire]
        may-occur: true
        kind: defect
        why: After a wait, the recipe does not check that its own key still exists.
        source: experimental/recipes/rwmutex.go, waitOnLastRev
      - property: mutex
        cause: writer not alone
        calls: ["acquire: Lease/LeaseGrant", "shared acquire: Lease/LeaseGrant"]
        may-occur: true
        kind: defect
        why: After a wait, the recipe does not check that its own key still exists, so a waiter whose session has ended gets the lock.
        source: experimental/recipes/rwmutex.go, waitOnLastRev
      - property: mutex
        cause: held on while cut off
        calls: [no call]
        may-occur: true
        kind: defect
        why: The client counts a lease from the response to its renewal and checks it once a second, so it reports a loss up to a second late.
        source: lease.go, recvKeepAlive and deadlineLoop
