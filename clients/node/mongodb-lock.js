// @ts-check
// Tests the package mongodb-lock. It dates and expires locks by the clocks of its clients.
import { createRequire } from 'node:module'
import { promisify } from 'node:util'
import { busy, notHeld, serve } from './adapter.js'

const load = createRequire(import.meta.url) // the two packages have no types
const { MongoClient } = load('mongodb')
const mongoLock = load('mongodb-lock')

/** @type {Map<string, string>} */
const codes = new Map()
/** @type {unknown} */
let collection
let ttl = 0

/** @type {(key: string, method: string, ...args: string[]) => Promise<any>} */
function call(key, method, ...args) {
  const lock = mongoLock(collection, key, { timeout: ttl })
  return promisify(lock[method]).call(lock, ...args)
}

serve({
  /** @type {(servers: {url: string}[], lease: number) => Promise<void>} */
  async open(servers, lease) {
    ttl = lease
    const client = await MongoClient.connect(servers[0].url, { useUnifiedTopology: true })
    collection = client.db().collection('locks')
    await call('any', 'ensureIndexes')
  },
  /** @param {string} key */
  async acquire(key) {
    const code = await call(key, 'acquire')
    if (!code) throw busy()
    codes.set(key, code)
    return { lease_ms: ttl }
  },
  /** @param {string} key */
  async release(key) {
    const code = codes.get(key)
    codes.delete(key)
    if (!code || !await call(key, 'release', code)) throw notHeld()
  },
}, { name: 'mongodb-lock', version: load('mongodb-lock/package.json').version, capabilities: ['lease'] })
