summary: client-go's leader election on a Lease
manual: https://pkg.go.dev/k8s.io/client-go/tools/leaderelection
ecosystem: go
package: k8s.io/client-go
driver: true
version: 0.38.0
adapter: [../../kubernetes/main.go]
hooks: [k8s.io/client-go/tools/leaderelection]
backends: [kubernetes]
lease: 15s # there is no default; this is LeaseDuration in Kubernetes's own components
ttl: 2s # candidates compare renewals in whole seconds, so they may miss those of a lease of 1 s
departures:
  - ReleaseOnCancel is on, because the election has no other release.
  - An elector cannot try once, so a try stops it when it finds a leader. The next acquire starts the same elector again.
  - RenewDeadline and RetryPeriod scale with the lease, and the client has no rate limit.
  - The client speaks JSON.
expected:
  - property: mutex
    cause: held on while cut off
    calls: [no call]
    kind: defect
    why: With ReleaseOnCancel, a leader that cannot renew first tries to release, and ends its context only after that request has timed out.
    source: tools/leaderelection/leaderelection.go, renew
  - property: mutex
    cause: unnoticed loss
    calls: [no call]
    kind: defect
    why: After a pause, a leader takes a free Lease again as if it renewed it, and never learns that another client has led meanwhile.
    source: tools/leaderelection/leaderelection.go, tryAcquireOrRenew
  - property: liveness
    cause: freed late
    calls: [acquire, release, no call]
    may-occur: true
    kind: limit
    why: A candidate counts a Lease's duration from when it first sees that Lease, so its first try fails however long ago the Lease has expired.
    source: tools/leaderelection/leaderelection.go, isLeaseValid, and the package's comment
