// Tests version 5 of the package redlock on one or more Redis servers.
// With the argument "ioredis-defaults", ioredis repeats commands and has no timeout.
import { createRequire } from 'node:module'
import Redis from 'ioredis'
import Redlock, { ExecutionError, ResourceLockedError } from 'redlock5'
import { busy, notHeld, serve } from './adapter.js'

const entryPoint = createRequire(import.meta.url).resolve('redlock5') // the package does not export its package.json
const connection = process.argv.includes('ioredis-defaults') ? {} : { commandTimeout: 5000, maxRetriesPerRequest: 0 }
const retryDelay = 20
const held = new Map()
let redlock, ttl

// refused returns no(message) if each server that refused did so because of the lock, and
// otherwise e.
async function refused(e, no) {
  if (!(e instanceof ExecutionError)) return e
  const errors = (await Promise.all(e.attempts)).flatMap(a => [...a.votesAgainst.values()])
  return errors.every(x => x instanceof ResourceLockedError) ? no(e.message) : e
}

function mine(key) {
  if (!held.has(key)) throw notHeld()
  return held.get(key)
}

serve({
  async open(servers, ms) {
    ttl = ms
    const clients = servers.map(s => new Redis(s.url, connection))
    for (const c of clients) c.on('error', e => console.error(e.message))
    redlock = new Redlock(clients, { retryCount: 0, retryDelay, retryJitter: 0 })
  },
  async acquire(key, wait) {
    try {
      held.set(key, await redlock.acquire([key], ttl, { retryCount: Math.floor(wait / retryDelay) }))
    } catch (e) {
      throw await refused(e, busy)
    }
    return { lease_ms: ttl }
  },
  async renew(key) {
    try {
      held.set(key, await mine(key).extend(ttl))
    } catch (e) {
      throw await refused(e, notHeld)
    }
    return { lease_ms: ttl }
  },
  async release(key) {
    const lock = mine(key)
    held.delete(key)
    await lock.release().catch(async e => { throw await refused(e, notHeld) })
  },
  check: async key => held.has(key) && held.get(key).expiration > Date.now(),
}, {
  name: 'redlock',
  version: createRequire(entryPoint)('../../package.json').version.replace(/^v/, ''),
  capabilities: ['wait', 'lease', 'renew', 'check'],
})
