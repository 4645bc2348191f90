manual: https://docs.spring.io/spring-integration/reference/distributed-locks.html
ecosystem: maven
version: 7.2.1
since: 5.4.0
locks:
  - name: spring-integration-jdbc
    summary: Spring Integration's JdbcLockRegistry
    package: org.springframework.integration:spring-integration-jdbc
    with: [org.postgresql:postgresql@42.7.4, com.zaxxer:HikariCP@5.1.0]
    adapter: [SpringJdbc.java, JdbcBeans.java, SpringLocks.java, ../connections/Postgres.java]
    backends: [postgres-lease, postgres-*-lease]
    lease: 10s
    older:
      - {below: 7.0.0, adapter: [SpringJdbc.java, before-7/JdbcBeans.java, SpringLocks.java, ../connections/Postgres.java]}
  - name: spring-integration-redis
    summary: Spring Integration's RedisLockRegistry
    package: org.springframework.integration:spring-integration-redis
    with: [io.lettuce:lettuce-core@7.5.2.RELEASE]
    adapter: [SpringRedis.java, SpringLocks.java, ../connections/Lettuce.java]
    backends: [redis, redis-aof-*, redis-sentinel, redis-cluster]
    lease: 60s
    older:
      - {below: 7.1.0, with: [io.lettuce:lettuce-core@6.8.1.RELEASE]}
