// @ts-check
// Tests the Mutex of redis-semaphore or, with the argument "semaphore", its Semaphore. A further
// argument is the number of permits, by default one. Options may follow: with "block", a wait may have
// no limit, and with "no-refresh", nothing renews the lease.
//
// Each acquire makes a new object, as all examples of the manual do.
import { createRequire } from 'node:module'
import { Redis } from 'ioredis'
import { Mutex, Semaphore } from 'redis-semaphore'
import { actor, busy, keep, kept, lost, notHeld, serve } from './adapter.js'

const args = process.argv.slice(2)
const permits = Number(args.find(arg => /^\d+$/.test(arg)) ?? 1)
const refreshes = !args.includes('no-refresh')

const capabilities = ['wait', 'lease', 'actors']
if (refreshes) capabilities.push('keepalive', 'check', 'lost')
if (args.includes('block')) capabilities.push('block')
if (Mutex.prototype.tryAcquire.length > 0) capabilities.push('cancel') // older versions take no signal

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
  /** @type {(key: string, wait: number, signal?: AbortSignal) => Promise<object>} */
  async acquire(key, wait, signal) {
    const holder = actor()
    const options = {
      lockTimeout: ttl,
      onLockLost: () => lost(key, holder),
      ...wait ? { acquireTimeout: wait } : { acquireAttemptsLimit: 1 },
      ...refreshes ? {} : { refreshInterval: 0 },
    }
    const lock = args.includes('semaphore') ? new Semaphore(redis, key, permits, options) : new Mutex(redis, key, options)
    if (wait === Infinity) await lock.acquire(signal)
    else if (!await lock.tryAcquire(signal)) throw busy()
    keep(key, lock)
    return { lease_ms: ttl }
  },
  /** @param {string} key */
  async check(key) { return kept(key)?.isAcquired ?? false },
  /** @param {string} key */
  async release(key) {
    const lock = kept(key)
    if (!lock) throw notHeld()
    const held = lock.isAcquired
    await lock.release()
    if (!held) throw notHeld()
  },
}, {
  name: 'redis-semaphore',
  version: createRequire(import.meta.url)('redis-semaphore/package.json').version,
  capabilities,
  permits: permits === 1 ? 0 : permits, // with one permit, it is judged as a mutex
})
