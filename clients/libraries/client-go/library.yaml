summary: client-go's leader election on a Lease
manual: https://pkg.go.dev/k8s.io/client-go/tools/leaderelection
ecosystem: go
package: k8s.io/client-go
driver: true
version: 0.37.4
adapter: [../../kubernetes/main.go]
backends: [kubernetes]
lease: 15s # there is no default; this is LeaseDuration in Kubernetes's own components
ttl: 1s
departures:
  - ReleaseOnCancel is on, because the election has no other release.
  - An elector cannot try once, so a try stops it when it finds a leader. The next acquire starts the same elector again.
  - RenewDeadline and RetryPeriod scale with the lease, and the client has no rate limit.
  - The client speaks JSON.
expected:
  - property: lease
    cause: granted twice
    calls: [no call]
    kind: defect
    why: A former leader decides from an outdated record that it still leads, and releases its successor's Lease.
    source: tools/leaderelection/leaderelection.go, tryRelease
