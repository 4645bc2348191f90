// @ts-check
// Tests using() of @sesamecare-oss/redlock. The work that it protects lasts until the release.
// With the argument "retry", the library repeats an acquire for as long as the caller may wait.
import { createRequire } from 'node:module'
import { Redis } from 'ioredis'
import { Redlock, ResourceLockedError } from '@sesamecare-oss/redlock'
import { actor, busy, keep, kept, lost, notHeld, serve } from './adapter.js'

const waits = process.argv.includes('retry') ? ['wait'] : []
const retryDelay = 20
/** @type {Redlock} */
let redlock
let ttl = 0

/**
 * Returns no() if each server that refused did so because of the lock, and otherwise the error.
 * @param {import('@sesamecare-oss/redlock').ExecutionError} error
 * @param {() => Error} no
 */
async function refused(error, no) {
  const attempts = await Promise.all(error.attempts ?? [])
  const votes = attempts.flatMap(attempt => [...attempt.votesAgainst.values()])
  return votes.length > 0 && votes.every(vote => vote instanceof ResourceLockedError) ? no() : error
}

serve({
  /** @type {(servers: {url: string}[], lease: number) => Promise<void>} */
  async open(servers, lease) {
    ttl = lease
    const clients = servers.map(s => new Redis(s.url).on('error', console.error))
    await Promise.all(clients.map(c => c.ping()))
    redlock = new Redlock(clients, { retryCount: 0, retryDelay, retryJitter: 0, automaticExtensionThreshold: ttl / 2 })
  },
  /** @type {(key: string, wait: number) => Promise<object>} */
  acquire: (key, wait) => new Promise((granted, failed) => {
    const holder = actor()
    const settings = { retryCount: Math.floor(wait / retryDelay) }
    /** @type {Promise<void>} */
    const released = redlock.using([key], ttl, settings, (signal, context) => new Promise(endWork => {
      signal.onabort = () => lost(key, holder)
      keep(key, { signal, context, endWork, released, working: true })
      granted({ lease_ms: ttl })
    }))
    released.catch(async error => failed(await refused(error, busy)))
  }),
  /** @param {string} key */
  async check(key) {
    const work = kept(key)
    return Boolean(work?.working && !work.signal.aborted)
  },
  /** @param {string} key */
  async release(key) {
    const work = kept(key)
    // After the work, only its context still has the lock. Older versions pass none.
    const released = work?.working ? work.released : work?.context?.lock.release()
    if (!released) throw notHeld()
    work.working = false
    work.endWork()
    try {
      await released
    } catch (error) {
      throw await refused(/** @type {any} */ (error), notHeld)
    }
  },
}, {
  name: 'sesame-redlock',
  version: createRequire(import.meta.url)('@sesamecare-oss/redlock/package.json').version,
  capabilities: ['lease', 'keepalive', 'check', 'lost', 'actors', 'confirms', ...waits],
})
