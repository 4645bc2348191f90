manual: https://docs.spring.io/spring-integration/reference/distributed-locks.html
ecosystem: maven
version: 7.2.1
since: 5.4.0
locks:
  - name: spring-integration-jdbc
    summary: Spring Integration's JdbcLockRegistry
    hooks: [org.springframework.integration.jdbc.lock]
    package: org.springframework.integration:spring-integration-jdbc
    with: [org.postgresql:postgresql@42.7.15, com.zaxxer:HikariCP@7.1.0]
    adapter: [SpringJdbc.java, JdbcBeans.java, SpringLocks.java, ../connections/Postgres.java]
    backends: [postgres-lease, postgres-*-lease]
    lease: 10s
    departures:
      - The pool keeps one idle connection, in place of HikariCP's ten.
    older:
      - {below: 7.0.0, adapter: [SpringJdbc.java, before-7/JdbcBeans.java, SpringLocks.java, ../connections/Postgres.java]}
    expected:
      - property: lease
        cause: granted twice
        calls: [no call]
        kind: defect
        why: Each client dates and expires locks by its own clock, so one whose clock is ahead takes a held lock.
        source: DefaultLockRepository.java, acquire and currentTime
      - property: mutex
        cause: late answer
        calls: [acquire]
        kind: defect
        why: tryLock reports success however long the response took, also after the lease has ended.
        source: JdbcLockRegistry.java, JdbcLock.tryLock
  - name: spring-integration-redis
    summary: Spring Integration's RedisLockRegistry
    hooks: [org.springframework.integration.redis.util.RedisLockRegistry]
    package: org.springframework.integration:spring-integration-redis
    with: [io.lettuce:lettuce-core@7.5.2.RELEASE]
    adapter: [SpringRedis.java, SpringLocks.java, ../connections/Lettuce.java]
    backends: [redis, redis-aof-*, redis-sentinel, redis-cluster]
    lease: 60s
    variants:
      - &pub-sub
        name: pub-sub
        summary: waiters listen for a release, and do not poll (RedisLockType.PUB_SUB_LOCK)
        args: [pub-sub]
      - name: renewal
        summary: a TaskScheduler renews the leases (setRenewalTaskScheduler)
        args: [renewal]
        expected:
          - property: liveness
            cause: never freed
            calls: ["release: EVALSHA"]
            kind: defect
            why: An unlock whose request fails gives up the local lock and does not stop the renewals, so the process keeps the key for as long as it lives.
            source: RedisLockRegistry.java, RedisLock.removeLockKey
    older:
      - {below: 7.1.0, with: [io.lettuce:lettuce-core@6.8.1.RELEASE]}
      - {below: 6.4.0, variants: [*pub-sub]}
      - {below: 5.5.13, variants: []}
    expected:
      - property: mutex
        cause: late answer
        calls: [acquire]
        may-occur: true
        kind: defect
        why: tryLock reports success however long the response took, also after the lease has ended.
        source: RedisLockRegistry.java, RedisLock.tryRedisLock
      - property: liveness
        cause: not freed by release
        calls: [release]
        may-occur: true
        kind: limit
        why: A thread that outlives its lease keeps the local lock, so the other threads of its process are refused a lock that is free on Redis.
        source: RedisLockRegistry.java, RedisLock.tryLock
