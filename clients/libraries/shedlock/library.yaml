manual: https://github.com/lukas-krecan/ShedLock
ecosystem: maven
version: 7.12.0
hooks: [net.javacrumbs.shedlock]
lease: 10m # ShedLock has no default; this is defaultLockAtMostFor in its manual
locks:
  - name: shedlock
    summary: ShedLock on JDBC, with the database's time
    package: net.javacrumbs.shedlock:shedlock-provider-jdbc-template
    with: [org.postgresql:postgresql@42.7.15, com.zaxxer:HikariCP@7.1.0]
    adapter: [ShedLockJdbc.java, ShedLocks.java, ../connections/Postgres.java]
    backends: [postgres-lease, postgres-*-lease]
    departures:
      - usingDbTime() is on, as the manual advises. By default, ShedLock uses the clients' clocks, which the lock shedlock-client-clock tests.
      - &host Each process has its own lockedByValue, as on a host of its own. By default, it is the host's name.
      - &pool The pool keeps one idle connection, in place of HikariCP's ten.
    expected:
      - property: liveness
        cause: not recovered
        calls: ["acquire: BEGIN", "acquire: COMMIT", "acquire: INSERT", no call]
        kind: defect
        why: After an insert that failed, the provider assumes that the row exists, and only sends updates.
        source: StorageBasedLockProvider.java, doLock
      - property: release
        cause: foreign release
        calls: [release]
        kind: limit
        why: The lock's owner is the host, so an unlock after lockAtMostFor frees the lock of another thread on that host.
        source: SqlStatementsSource.java, getUnlockStatement, and the README under "Behavior"
      - &extension
        property: lease
        cause: lost lock renewed
        calls: [renew]
        kind: limit
        why: The lock's owner is the host, so an extension after lockAtMostFor succeeds on the lock of another thread on that host.
        source: SqlStatementsSource.java, getExtendStatement, and the README under "Behavior"
      - property: lease
        cause: granted twice
        calls: [no call]
        kind: limit
        why: The lock's owner is the host, so an unlock after lockAtMostFor frees a lock that another thread on that host takes meanwhile.
        source: SqlStatementsSource.java, getUnlockStatement, and the README under "Behavior"
      - property: mutex
        cause: late answer
        calls: [acquire]
        kind: defect
        why: lock reports success however long the response took, also after the lease has ended.
        source: StorageBasedLockProvider.java, doLock
  - name: shedlock-client-clock
    summary: ShedLock on JDBC, with its default of the clients' clocks
    package: net.javacrumbs.shedlock:shedlock-provider-jdbc-template
    with: [org.postgresql:postgresql@42.7.15, com.zaxxer:HikariCP@7.1.0]
    adapter: [ShedLockJdbc.java, ShedLocks.java, ../connections/Postgres.java]
    args: [client-clock]
    backends: [postgres-lease, postgres-*-lease]
    departures: [*host, *pool]
    expected:
      - property: liveness
        cause: not recovered
        calls: ["acquire: BEGIN", "acquire: COMMIT", "acquire: INSERT", no call]
        kind: defect
        why: After an insert that failed, the provider assumes that the row exists, and only sends updates.
        source: StorageBasedLockProvider.java, doLock
      - property: release
        cause: foreign release
        calls: [release]
        kind: limit
        why: The lock's owner is the host, so an unlock after lockAtMostFor frees the lock of another thread on that host.
        source: SqlStatementsSource.java, getUnlockStatement, and the README under "Behavior"
      - property: mutex
        cause: late answer
        calls: [acquire]
        kind: defect
        why: lock reports success however long the response took, also after the lease has ended.
        source: StorageBasedLockProvider.java, doLock
      - *extension
      - property: lease
        cause: granted twice
        calls: [no call]
        kind: limit
        why: Without usingDbTime(), each client dates and expires locks by its own clock, and ShedLock assumes that the clocks agree.
        source: SqlStatementsSource.java, getUpdateStatement, and the README under "JdbcTemplate"
      - property: liveness
        cause: freed late
        calls: [release]
        kind: limit
        why: Without usingDbTime(), an unlock stores the time of its own clock, so a client whose clock is ahead keeps the others out for that long.
        source: SqlStatementsSource.java, getUnlockStatement, and the README under "JdbcTemplate"
      - property: liveness
        cause: freed late
        calls: [acquire]
        may-occur: true
        kind: limit
        why: Without usingDbTime(), a client compares the end of a lock with its own clock, so a client whose clock is behind is refused a lock that has expired.
        source: SqlStatementsSource.java, getUpdateStatement, and the README under "JdbcTemplate"
  - name: shedlock-redis
    summary: ShedLock on Spring Data Redis
    package: net.javacrumbs.shedlock:shedlock-provider-redis-spring
    version: 7.10.1
    with: [io.lettuce:lettuce-core@7.5.2.RELEASE]
    adapter: [ShedLockRedis.java, ShedLocks.java, ../connections/Lettuce.java]
    backends: [redis, redis-aof-*, redis-sentinel, redis-cluster]
    older:
      - {below: 7.8.0, with: [io.lettuce:lettuce-core@6.8.1.RELEASE]}
    expected:
      - property: release
        cause: foreign release
        calls: [release]
        kind: limit
        why: Without safeUpdate, an unlock after lockAtMostFor deletes the key of the next holder.
        source: InternalRedisLockProvider.java, deleteLock, and the README under "Behavior"
      - property: lease
        cause: granted twice
        calls: ["release: DEL", no call]
        kind: limit
        why: Without safeUpdate, an unlock that arrives after lockAtMostFor deletes the key of the next holder.
        source: InternalRedisLockProvider.java, deleteLock, and the README under "Behavior"
      - property: lease
        cause: lost lock renewed
        calls: [renew]
        kind: limit
        why: &overwrites Without safeUpdate, an extension after lockAtMostFor overwrites the key of the next holder.
        source: &extends InternalRedisLockProvider.java, setKeyExpiration, and the README under "Behavior"
      - property: lease
        cause: granted twice
        calls: [renew]
        may-occur: true
        kind: limit
        why: *overwrites
        source: *extends
      - property: mutex
        cause: late answer
        calls: [acquire]
        kind: defect
        why: lock reports success however long the response took, also after the lease has ended.
        source: InternalRedisLockProvider.java, lock
