// @ts-check
// Tests using() of @sesamecare-oss/redlock. The work that it protects lasts until the release.
import { createRequire } from 'node:module'
import { Redis } from 'ioredis'
import { Redlock, ResourceLockedError } from '@sesamecare-oss/redlock'
import { busy, lost, notHeld, serve } from './adapter.js'

/** @type {Map<string, {signal: AbortSignal, finish: () => Promise<unknown>}>} */
const held = new Map()
/** @type {Redlock} */
let redlock
let ttl = 0

/** @param {import('@sesamecare-oss/redlock').ExecutionError} error */
async function refused(error) {
  const votes = await error.attempts?.[0]
  return votes && [...votes.votesAgainst.values()].every(vote => vote instanceof ResourceLockedError)
}

serve({
  /** @type {(servers: {url: string}[], lease: number) => Promise<void>} */
  async open(servers, lease) {
    ttl = lease
    const clients = servers.map(s => new Redis(s.url).on('error', console.error))
    await Promise.all(clients.map(c => c.ping()))
    redlock = new Redlock(clients, { retryCount: 0, automaticExtensionThreshold: ttl / 2 })
  },
  /** @param {string} key */
  acquire: key => new Promise((granted, failed) => {
    /** @type {Promise<void>} */
    const released = redlock.using([key], ttl, signal => new Promise(endWork => {
      signal.onabort = () => lost(key)
      held.set(key, { signal, finish() { endWork(); return released } })
      granted({ lease_ms: ttl })
    }))
    released.catch(async error => failed(await refused(error) ? busy() : error))
  }),
  /** @param {string} key */
  async check(key) { return held.get(key)?.signal.aborted === false },
  /** @param {string} key */
  async release(key) {
    const work = held.get(key)
    if (!work) throw notHeld()
    held.delete(key)
    await work.finish()
  },
}, {
  name: 'sesame-redlock',
  version: createRequire(import.meta.url)('@sesamecare-oss/redlock/package.json').version,
  capabilities: ['lease', 'keepalive', 'check', 'lost'],
})
