# The adapter scales all timings with the lease, and therefore turns off the client's rate limit.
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
