// Tests the package redlock on one or more Redis servers.
// With the argument "ioredis-defaults", ioredis repeats commands and has no timeout.
import { createRequire } from 'node:module'
import Redis from 'ioredis'
import Redlock from 'redlock'
import { busy, notHeld, serve } from './adapter.js'

const connection = process.argv.includes('ioredis-defaults') ? {} : { commandTimeout: 5000, maxRetriesPerRequest: 0 }
const retryDelay = 20
const held = new Map()
let redlock, ttl, failures

async function acquire(key, wait) {
  failures = 0
  const asked = Date.now()
  try {
    held.set(key, await redlock.lockWithOptions(key, ttl, { retryCount: Math.floor(wait / retryDelay), retryDelay }))
  } catch (e) {
    throw refused(e, busy)
  }
  return grant(key, asked)
}

// grant returns the lease of the successful try, less the library's allowance for clock
// drift.
const grant = (key, asked) => ({ lease_ms: Math.max(1, held.get(key).expiration - asked) })

// refused returns no(message) if the servers refused, and e if they were unreachable.
const refused = (e, no) => e instanceof Redlock.LockError && failures === 0 ? no(e.message) : e

serve({
  async open(servers, ms) {
    ttl = ms
    const clients = servers.map(s => new Redis(s.url, connection))
    for (const c of clients) c.on('error', e => console.error(e.message))
    redlock = new Redlock(clients, { retryCount: 0, retryDelay, retryJitter: 0 })
    redlock.on('clientError', e => { failures++; console.error(e.message) })
  },
  acquire,
  async renew(key) {
    const lock = held.get(key)
    if (!lock) throw notHeld()
    failures = 0
    const asked = Date.now()
    try {
      held.set(key, await lock.extend(ttl))
    } catch (e) {
      throw refused(e, notHeld)
    }
    return grant(key, asked)
  },
  async release(key) {
    const lock = held.get(key)
    if (!lock) throw notHeld()
    held.delete(key)
    failures = 0
    await lock.unlock().catch(e => { throw refused(e, notHeld) })
  },
  // The library recommends comparing its deadline before each use.
  check: async key => held.has(key) && held.get(key).expiration > Date.now(),
}, {
  name: 'redlock',
  version: createRequire(import.meta.url)('redlock/package.json').version,
  capabilities: ['wait', 'lease', 'renew', 'check'],
})
