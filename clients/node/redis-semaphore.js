// @ts-check
// Tests the Mutex of redis-semaphore or, with the argument "semaphore", its Semaphore with one permit.
import { createRequire } from 'node:module'
import { Redis } from 'ioredis'
import { Mutex, Semaphore } from 'redis-semaphore'
import { busy, lost, notHeld, serve } from './adapter.js'

/** @type {Map<string, Mutex>} */
const held = new Map()
/** @type {Redis} */
let redis
let ttl = 0

serve({
  /** @type {(servers: {url: string}[], lease: number) => Promise<void>} */
  async open(servers, lease) {
    ttl = lease
    redis = new Redis(servers[0].url).on('error', console.error)
    await redis.ping()
  },
  /** @param {string} key */
  async acquire(key) {
    const options = { lockTimeout: ttl, acquireAttemptsLimit: 1, onLockLost: () => lost(key) }
    const lock = process.argv[2] === 'semaphore' ? new Semaphore(redis, key, 1, options) : new Mutex(redis, key, options)
    if (!await lock.tryAcquire()) throw busy()
    held.set(key, lock)
    return { lease_ms: ttl }
  },
  /** @param {string} key */
  async check(key) { return held.get(key)?.isAcquired ?? false },
  /** @param {string} key */
  async release(key) {
    const lock = held.get(key)
    if (!lock) throw notHeld()
    held.delete(key)
    await lock.release()
  },
}, {
  name: 'redis-semaphore',
  version: createRequire(import.meta.url)('redis-semaphore/package.json').version,
  capabilities: ['lease', 'keepalive', 'check', 'lost'],
})
