manual: https://redisson.pro/docs/data-and-services/locks-and-synchronizers/
ecosystem: maven
package: org.redisson:redisson
version: 4.9.0
used-as: [org.redisson:redisson-spring-boot-starter, org.redisson:redisson-all]
adapter: [RedissonLocks.java, RedissonClients.java]
backends: [redis, redis-aof-*, redis-sentinel, redis-cluster]
lease: 30s # lockWatchdogTimeout
locks:
  - name: redisson
    summary: Redisson's RLock, with its watchdog
    args: [plain]
    hooks:
      - org.redisson.RedissonBaseLock
      - org.redisson.RedissonLock
      - org.redisson.RedissonLockEntry
      - org.redisson.renewal
      - org.redisson.pubsub.LockPubSub
      - org.redisson.pubsub.PublishSubscribe
    variants:
      - name: fixed-lease
        summary: each acquire names its lease, so that no watchdog renews it
        args: [fixed-lease]
        expected:
          - property: mutex
            cause: late answer
            calls: [acquire]
            may-occur: true
            kind: defect
            why: tryLock reports success however long the response took, also after the lease has ended.
            source: RedissonLock.java, tryLock
    expected: [] # it passes
  - name: redisson-fair
    summary: Redisson's fair lock
    args: [fair]
    hooks:
      - org.redisson.RedissonBaseLock
      - org.redisson.RedissonLock
      - org.redisson.RedissonFairLock
      - org.redisson.RedissonLockEntry
      - org.redisson.renewal
      - org.redisson.pubsub.LockPubSub
      - org.redisson.pubsub.PublishSubscribe
    expected:
      - property: hold
        cause: released after eviction
        calls: [release]
        kind: defect
        why: unlock reports success if the lock's key is missing, whereas the other locks throw IllegalMonitorStateException.
        source: RedissonFairLock.java, unlockInnerAsync
  - name: redisson-read-write
    summary: Redisson's RReadWriteLock
    args: [read-write]
    hooks:
      - org.redisson.RedissonBaseLock
      - org.redisson.RedissonLock
      - org.redisson.RedissonReadLock
      - org.redisson.RedissonWriteLock
      - org.redisson.RedissonLockEntry
      - org.redisson.renewal
      - org.redisson.pubsub.LockPubSub
      - org.redisson.pubsub.PublishSubscribe
    expected: [] # it passes
  - name: redisson-fenced
    summary: Redisson's RFencedLock
    since: 3.19.0
    adapter: [RedissonFenced.java, RedissonLocks.java, RedissonClients.java]
    hooks:
      - org.redisson.RedissonBaseLock
      - org.redisson.RedissonLock
      - org.redisson.RedissonFencedLock
      - org.redisson.RedissonLockEntry
      - org.redisson.renewal
      - org.redisson.pubsub.LockPubSub
      - org.redisson.pubsub.PublishSubscribe
    expected: [] # it passes
  - name: redisson-semaphore # a permit has no default lease, so it gets that of the locks
    summary: Redisson's RPermitExpirableSemaphore, with two permits
    adapter: [RedissonSemaphore.java, RedissonClients.java]
    hooks:
      - org.redisson.RedissonPermitExpirableSemaphore
      - org.redisson.RedissonLockEntry
      - org.redisson.pubsub.SemaphorePubSub
      - org.redisson.pubsub.PublishSubscribe
    expected:
      - property: lease
        cause: too many holders
        calls: [no call]
        kind: defect
        why: Each client dates and expires permits by its own clock, so one whose clock is ahead takes a held permit.
        source: RedissonPermitExpirableSemaphore.java, calcTimeout and tryAcquireAsync
