// @ts-check
// Tests the package mongodb-lock. It dates and expires locks by the clocks of its clients.
import { createRequire } from 'node:module'
import { promisify } from 'node:util'
import { busy, keep, kept, notHeld, serve } from './adapter.js'

const load = createRequire(import.meta.url) // the two packages have no types
const { MongoClient } = load('mongodb')
const mongoLock = load('mongodb-lock')

/** @type {unknown} */
let collection
let ttl = 0

/** @param {string} key */
const newLock = key => mongoLock(collection, key, { timeout: ttl })

/** @type {(lock: any, method: string, ...args: string[]) => Promise<any>} */
const call = (lock, method, ...args) => promisify(lock[method]).call(lock, ...args)

serve({
  /** @type {(servers: {url: string}[], lease: number) => Promise<void>} */
  async open(servers, lease) {
    ttl = lease
    const client = await MongoClient.connect(servers[0].url, { useUnifiedTopology: true })
    collection = client.db().collection('locks')
    await call(newLock('any'), 'ensureIndexes')
  },
  /** @param {string} key */
  async acquire(key) {
    const lock = kept(key)?.lock ?? newLock(key)
    const code = await call(lock, 'acquire')
    if (!code) throw busy()
    keep(key, { lock, code })
    return { lease_ms: ttl }
  },
  /** @param {string} key */
  async release(key) {
    const { lock, code } = kept(key) ?? {}
    if (!code || !await call(lock, 'release', code)) throw notHeld()
  },
}, { name: 'mongodb-lock', version: load('mongodb-lock/package.json').version, capabilities: ['lease', 'actors', 'confirms'] })
