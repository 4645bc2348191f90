# The adapter makes one attempt for each acquire, and lockcheck repeats it.
manual: https://github.com/swarthy/redis-semaphore
ecosystem: npm
package: redis-semaphore
version: 5.8.0
since: 5.2.0 # earlier versions ignore acquireAttemptsLimit, and try for 10 s
with: [ioredis@5.11.1]
adapter: [../../node/redis-semaphore.js]
backends: [redis, redis-aof-*]
lease: 10s # lockTimeout
locks:
  - name: redis-semaphore
    summary: redis-semaphore's Mutex
  - name: redis-semaphore-permits
    summary: redis-semaphore's Semaphore, with two permits
    args: [semaphore, "2"]
