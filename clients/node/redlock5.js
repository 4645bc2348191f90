// Tests version 5 of the package redlock on one or more Redis servers.
// With the argument "ioredis-defaults", ioredis repeats commands and has no timeout.
// With "block", a wait may have no limit.
import { createRequire } from 'node:module'
import Redis from 'ioredis'
import Redlock, { ExecutionError, ResourceLockedError } from 'redlock5'
import { busy, keep, kept, notHeld, serve } from './adapter.js'

const entryPoint = createRequire(import.meta.url).resolve('redlock5') // the package does not export its package.json
const connection = process.argv.includes('ioredis-defaults') ? {} : { commandTimeout: 5000, maxRetriesPerRequest: 0 }
const retryDelay = 20
let redlock, ttl

// refused returns no(message) if each server that refused did so because of the lock, and
// otherwise e.
async function refused(e, no) {
  if (!(e instanceof ExecutionError)) return e
  const errors = (await Promise.all(e.attempts)).flatMap(a => [...a.votesAgainst.values()])
  return errors.every(x => x instanceof ResourceLockedError) ? no(e.message) : e
}

function mine(key) {
  if (!kept(key)) throw notHeld()
  return kept(key)
}

serve({
  async open(servers, ms) {
    ttl = ms
    const clients = servers.map(s => new Redis(s.url, connection))
    for (const c of clients) c.on('error', e => console.error(e.message))
    redlock = new Redlock(clients, { retryCount: 0, retryDelay, retryJitter: 0 })
  },
  async acquire(key, wait) {
    const retryCount = wait === Infinity ? -1 : Math.floor(wait / retryDelay)
    try {
      keep(key, await redlock.acquire([key], ttl, { retryCount }))
    } catch (e) {
      throw await refused(e, busy)
    }
    return { lease_ms: ttl }
  },
  async renew(key) {
    try {
      keep(key, await mine(key).extend(ttl))
    } catch (e) {
      throw await refused(e, notHeld)
    }
    return { lease_ms: ttl }
  },
  async release(key) {
    await mine(key).release().catch(async e => { throw await refused(e, notHeld) })
  },
  check: async key => kept(key)?.expiration > Date.now(),
}, {
  name: 'redlock',
  version: createRequire(entryPoint)('../../package.json').version.replace(/^v/, ''),
  capabilities: ['wait', 'lease', 'renew', 'check', 'actors', 'confirms', ...process.argv.includes('block') ? ['block'] : []],
})
