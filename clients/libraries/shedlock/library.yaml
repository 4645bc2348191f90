manual: https://github.com/lukas-krecan/ShedLock
ecosystem: maven
version: 7.10.1
lease: 10m # ShedLock has no default; this is defaultLockAtMostFor in its manual
locks:
  - name: shedlock
    summary: ShedLock on JDBC, with the database's time
    package: net.javacrumbs.shedlock:shedlock-provider-jdbc-template
    with: [org.postgresql:postgresql@42.7.4, com.zaxxer:HikariCP@5.1.0]
    adapter: [ShedLockJdbc.java, ShedLocks.java, ../connections/Postgres.java]
    backends: [postgres-lease, postgres-*-lease]
  - name: shedlock-redis
    summary: ShedLock on Spring Data Redis
    package: net.javacrumbs.shedlock:shedlock-provider-redis-spring
    with: [io.lettuce:lettuce-core@7.5.2.RELEASE]
    adapter: [ShedLockRedis.java, ShedLocks.java, ../connections/Lettuce.java]
    backends: [redis, redis-aof-*, redis-sentinel, redis-cluster]
    older:
      - {below: 7.8.0, with: [io.lettuce:lettuce-core@6.8.1.RELEASE]}
