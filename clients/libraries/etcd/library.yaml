# Each acquire has its own session.
manual: https://pkg.go.dev/go.etcd.io/etcd/client/v3/concurrency
ecosystem: go
package: go.etcd.io/etcd/client/v3
driver: true
version: 3.7.3
since: 3.5.0
backends: [etcd]
lease: 60s # of a session
ttl: 1s
locks:
  - name: etcd
    summary: the Mutex of etcd's package concurrency
    adapter: [../../go/etcd/main.go]
  - name: etcd-read-write # the recipe cannot give up, so the adapter adds time limits
    summary: etcd's experimental RWMutex
    adapter: [../../go/etcdrw/main.go]
