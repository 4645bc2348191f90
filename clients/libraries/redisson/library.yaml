manual: https://redisson.pro/docs/data-and-services/locks-and-synchronizers/
ecosystem: maven
package: org.redisson:redisson
version: 4.8.0
used-as: [org.redisson:redisson-spring-boot-starter, org.redisson:redisson-all]
adapter: [RedissonLocks.java, RedissonClients.java]
backends: [redis, redis-aof-*, redis-sentinel, redis-cluster]
lease: 30s # lockWatchdogTimeout
locks:
  - name: redisson
    summary: Redisson's RLock, with its watchdog
    args: [plain]
  - name: redisson-fair
    summary: Redisson's fair lock
    args: [fair]
  - name: redisson-read-write
    summary: Redisson's RReadWriteLock
    args: [read-write]
  - name: redisson-fenced
    summary: Redisson's RFencedLock
    since: 3.19.0
    adapter: [RedissonFenced.java, RedissonLocks.java, RedissonClients.java]
  - name: redisson-semaphore # a permit has no default lease, so it gets that of the locks
    summary: Redisson's RPermitExpirableSemaphore, with two permits
    adapter: [RedissonSemaphore.java, RedissonClients.java]
