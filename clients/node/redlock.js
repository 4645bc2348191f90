// Tests the package redlock on one or more Redis servers.
// With the argument "ioredis-defaults", ioredis repeats commands and has no timeout.
// With "block", a wait may have no limit.
import { createRequire } from 'node:module'
import Redis from 'ioredis'
import Redlock from 'redlock'
import { busy, keep, kept, notHeld, serve } from './adapter.js'

const connection = process.argv.includes('ioredis-defaults') ? {} : { commandTimeout: 5000, maxRetriesPerRequest: 0 }
const retryDelay = 20
let redlock, ttl
let failures = 0

// call returns the result of request. It throws no(message) if the servers refused, and the
// library's error if one of them may have been unreachable.
async function call(request, no) {
  const before = failures
  try {
    return await request()
  } catch (e) {
    throw e instanceof Redlock.LockError && failures === before ? no(e.message) : e
  }
}

// grant keeps the lock that request returns. Its lease is that of the successful try, less the
// library's allowance for clock drift.
async function grant(key, request, no) {
  const asked = Date.now()
  const lock = keep(key, await call(request, no))
  return { lease_ms: Math.max(1, lock.expiration - asked) }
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
    redlock.on('clientError', e => { failures++; console.error(e.message) })
  },
  acquire(key, wait) {
    const retryCount = wait === Infinity ? -1 : Math.floor(wait / retryDelay)
    return grant(key, () => redlock.lockWithOptions(key, ttl, { retryCount, retryDelay }), busy)
  },
  renew: key => grant(key, () => mine(key).extend(ttl), notHeld),
  release: key => call(() => mine(key).unlock(), notHeld),
  // The library recommends comparing its deadline before each use.
  check: async key => kept(key)?.expiration > Date.now(),
}, {
  name: 'redlock',
  version: createRequire(import.meta.url)('redlock/package.json').version,
  capabilities: ['wait', 'lease', 'renew', 'check', 'actors', 'confirms', ...process.argv.includes('block') ? ['block'] : []],
})
