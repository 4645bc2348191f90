// @ts-check
// Tests advisory-lock, which opens a connection to PostgreSQL for each acquire.
import { createRequire } from 'node:module'
import advisoryLock from 'advisory-lock'
import { busy, notHeld, serve } from './adapter.js'

/** @type {Map<string, () => Promise<unknown>>} */
const held = new Map()
let url = ''

serve({
  /** @param {{url: string}[]} servers */
  async open(servers) { url = servers[0].url },
  /** @param {string} key */
  async acquire(key) {
    const unlock = await advisoryLock.default(url)(key).tryLock()
    if (!unlock) throw busy()
    held.set(key, unlock)
  },
  /** @param {string} key */
  async release(key) {
    const unlock = held.get(key)
    if (!unlock) throw notHeld()
    held.delete(key)
    await unlock()
  },
}, {
  name: 'advisory-lock',
  version: createRequire(import.meta.url)('advisory-lock/package.json').version,
  capabilities: [],
})
