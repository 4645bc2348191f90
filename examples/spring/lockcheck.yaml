# lockcheck builds the application, starts two replicas of it, and races the requests of your tests.
name: "tickets"
backend: redis
data: postgres
build: |
  mvn -B -q -DskipTests package dependency:build-classpath -Dmdep.outputFile=target/lockcheck/classpath
  bash lockcheck-shim/prepare.sh target/lockcheck target src/test/resources
# Only the first replica gets the options after the port.
program: |
  exec bash lockcheck-shim/start.sh target/lockcheck {port1}
# The shim sends the requests of each @SpringBootTest to a replica. Your ordinary build does not load it.
tests: |
  export JAVA_TOOL_OPTIONS="$JAVA_TOOL_OPTIONS -XX:TieredStopAtLevel=1"
  mvn -B test -Djunit.jupiter.extensions.autodetection.enabled=true -Djunit.jupiter.execution.parallel.enabled=false \
    -Dmaven.test.additionalClasspath="$PWD"/target/lockcheck/shim
# The test stops if the application connects to a database that lockcheck did not start.
confine: true
timeout: 5m # for the start of a replica
env:
  # The database: lockcheck's server replaces the one in your properties.
  SPRING_DATASOURCE_DRIVER_CLASS_NAME: "org.postgresql.Driver"
  SPRING_DATASOURCE_PASSWORD: "{data.password}"
  SPRING_DATASOURCE_URL: "{data.jdbc-url}"
  SPRING_DATASOURCE_USERNAME: "{data.user}"
  SPRING_FLYWAY_PASSWORD: "{data.password}"
  SPRING_FLYWAY_URL: "{data.jdbc-url}"
  SPRING_FLYWAY_USER: "{data.user}"
  # The tables are created once, before the second replica and the tests start.
  SPRING_JPA_HIBERNATE_DDL_AUTO: "none"
  SPRING_SQL_INIT_MODE: "never"
  # Redis: lockcheck's server replaces the one in your properties.
  SPRING_DATA_REDIS_HOST: "{host}"
  SPRING_DATA_REDIS_PORT: "{port}"
  SPRING_DATA_REDIS_URL: "{url}"
