// @ts-check
// Tests advisory-lock, which opens a connection to PostgreSQL for each acquire.
// With the argument "block", a wait may have no limit.
import { createRequire } from 'node:module'
import advisoryLock from 'advisory-lock'
import { keep, kept, notHeld, poll, serve } from './adapter.js'

const waits = process.argv.includes('block') ? ['wait', 'block'] : []
let url = ''

serve({
  /** @param {{url: string}[]} servers */
  async open(servers) { url = servers[0].url },
  /** @type {(key: string, wait: number) => Promise<void>} */
  async acquire(key, wait) {
    const mutex = kept(key)?.mutex ?? advisoryLock.default(url)(key)
    const unlock = await (wait === Infinity ? mutex.lock() : poll(() => mutex.tryLock(), wait))
    keep(key, { mutex, unlock, released: false })
  },
  /** @param {string} key */
  async release(key) {
    const grant = kept(key)
    if (!grant) throw notHeld()
    const again = grant.released
    grant.released = true
    try {
      await grant.unlock()
    } catch (error) {
      throw again ? notHeld(String(error)) : error // the first unlock has closed the connection
    }
  },
}, {
  name: 'advisory-lock',
  version: createRequire(import.meta.url)('advisory-lock/package.json').version,
  capabilities: ['actors', ...waits],
})
