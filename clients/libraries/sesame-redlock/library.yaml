# For short leases, the adapter renews after half of the lease, and sets retryCount to 0.
summary: using() of @sesamecare-oss/redlock
manual: https://github.com/sesamecare/redlock
ecosystem: npm
package: "@sesamecare-oss/redlock"
version: 1.4.0
with: [ioredis@5.11.1]
adapter: [../../node/sesame-redlock.js]
backends: [redis, redis-aof-*, redlock]
lease: 5s # there is no default; this is the manual's example
