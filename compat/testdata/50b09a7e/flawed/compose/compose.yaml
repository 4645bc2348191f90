# A job with one race: it looks for the invoice, and then writes it.
services:
  redis:
    image: &redis ${LOCKCHECK_REDIS_IMAGE:-redis}:${LOCKCHECK_REDIS_VERSION:-7}
  billing:
    image: *redis
    command: [sh, -c, '[ "$$(redis-cli -h redis LLEN invoices)" != 0 ] || redis-cli -h redis RPUSH invoices may']
    depends_on: [redis]
