# An ordinary compose file, with nothing in it for lockcheck: see docs/reference/configuration.md.
# REPAIRED=1 repairs the wallet and the worker, and variants.go has the values of VARIANT. scripts/docker-images sets the other variables.
name: wallet-example

x-app: &app
  image: wallet-example
  environment:
    DATABASE_URL: postgres://postgres:dev-password@db/postgres
    REDIS_URL: redis://redis:6379
    MAIL_URL: http://mail:8080
    REPAIRED: ${REPAIRED:-}
    VARIANT: ${VARIANT:-}

services:
  wallet:
    <<: *app
    build: .
    command: serve
    ports: ["127.0.0.1:8080:8080"]
    depends_on:
      redis: {condition: service_started}
      migrate: {condition: service_completed_successfully}

  worker:
    <<: *app
    command: send-receipts
    depends_on:
      mail: {condition: service_started}
      migrate: {condition: service_completed_successfully}

  migrate:
    <<: *app
    command: migrate
    depends_on:
      db: {condition: service_healthy}

  mail:
    image: wallet-example
    command: print-mails

  redis:
    image: ${LOCKCHECK_REDIS_IMAGE:-redis}:${LOCKCHECK_REDIS_VERSION:-7}

  db:
    image: ${LOCKCHECK_POSTGRES_IMAGE:-postgres}:${LOCKCHECK_POSTGRES_VERSION:-17}
    environment:
      POSTGRES_PASSWORD: dev-password
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck:
      test: pg_isready -h 127.0.0.1
      interval: 2s
      retries: 60

volumes:
  db:
