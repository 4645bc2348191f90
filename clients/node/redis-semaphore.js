// @ts-check
// Tests the Mutex of redis-semaphore or, with the argument "semaphore", its Semaphore. A further
// argument is the number of permits, by default one.
import { createRequire } from 'node:module'
import { Redis } from 'ioredis'
import { Mutex, Semaphore } from 'redis-semaphore'
import { actor, busy, lost, notHeld, serve } from './adapter.js'

const [kind, permits = '1'] = process.argv.slice(2)

/** @type {Map<string, Mutex>} */
const held = new Map()
/** @type {(key: string) => string} */
const mine = key => `${actor()} ${key}`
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
    const holder = actor()
    const options = { lockTimeout: ttl, acquireAttemptsLimit: 1, onLockLost: () => lost(key, holder) }
    const lock = kind === 'semaphore' ? new Semaphore(redis, key, Number(permits), options) : new Mutex(redis, key, options)
    if (!await lock.tryAcquire()) throw busy()
    held.set(mine(key), lock)
    return { lease_ms: ttl }
  },
  /** @param {string} key */
  async check(key) { return held.get(mine(key))?.isAcquired ?? false },
  /** @param {string} key */
  async release(key) {
    const lock = held.get(mine(key))
    if (!lock) throw notHeld()
    held.delete(mine(key))
    if (!lock.isAcquired) throw notHeld() // its release would do nothing
    await lock.release()
  },
}, {
  name: 'redis-semaphore',
  version: createRequire(import.meta.url)('redis-semaphore/package.json').version,
  capabilities: ['lease', 'keepalive', 'check', 'lost', 'actors'],
  permits: permits === '1' ? 0 : Number(permits), // with one permit, it is judged as a mutex
})
