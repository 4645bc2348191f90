manual: https://curator.apache.org/docs/recipes
ecosystem: maven
package: org.apache.curator:curator-recipes
version: 5.9.0
adapter: [CuratorLocks.java, CuratorSession.java]
backends: [zookeeper]
lease: 60s # the session timeout
locks:
  - name: curator
    summary: Curator's InterProcessMutex
    args: [mutex]
  - name: curator-read-write
    summary: Curator's InterProcessReadWriteLock
    args: [read-write]
  - name: curator-semaphore
    summary: Curator's InterProcessSemaphoreV2, with two leases
    adapter: [CuratorSemaphore.java, CuratorSession.java]
  - name: curator-leader-latch
    summary: Curator's LeaderLatch
    adapter: [CuratorLatch.java, CuratorSession.java]
