manual: https://curator.apache.org/docs/recipes
ecosystem: maven
package: org.apache.curator:curator-recipes
version: 5.9.0
adapter: [CuratorLocks.java, CuratorSession.java]
hooks: [org.apache.curator.framework.recipes.locks]
backends: [zookeeper]
lease: 60s # the session timeout
locks:
  - name: curator
    summary: Curator's InterProcessMutex
    args: [mutex]
    variants:
      - name: no-retries
        summary: the retry policy repeats no request (RetryNTimes with 0)
        args: [no-retries]
    expected: [] # it passes
  - name: curator-read-write
    summary: Curator's InterProcessReadWriteLock
    args: [read-write]
    expected: [] # it passes
  - name: curator-semaphore
    summary: Curator's InterProcessSemaphoreV2, with two leases
    adapter: [CuratorSemaphore.java, CuratorSession.java]
    expected: [] # it passes
  - name: curator-leader-latch
    summary: Curator's LeaderLatch
    hooks: [org.apache.curator.framework.recipes.leader.LeaderLatch]
    adapter: [CuratorLatch.java, CuratorSession.java]
    departures:
      - A latch that has lost the lead does not act as the leader again before its next acquire, even if the lead returns.
    expected: [] # it passes
