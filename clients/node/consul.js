// @ts-check
// Tests the lock that Consul's manual describes: a key that a session with a TTL acquires. Consul
// ends a session after twice its TTL. The token is the index of the write that took the key.
import { busy, keep, kept, notHeld, serve } from './adapter.js'

let url = ''
let ttl = 0

/** @type {(method: string, path: string, body?: object) => Promise<any>} */
async function call(method, path, body) {
  const answer = await fetch(`${url}/v1/${path}`, { method, body: JSON.stringify(body), signal: AbortSignal.timeout(5000) })
  if (answer.ok || answer.status === 409) return answer.json()
  throw new Error(`${answer.status}: ${await answer.text()}`)
}

/** @type {(verb: string, key: string, session: string) => Promise<{Results?: {KV: {ModifyIndex: number}}[]}>} */
const change = (verb, key, session) => call('PUT', 'txn', [{ KV: { Verb: verb, Key: `lockcheck/${key}`, Session: session } }])

serve({
  /** @type {(servers: {url: string}[], lease: number) => Promise<void>} */
  async open(servers, lease) {
    url = servers[0].url
    ttl = lease
    await call('GET', 'status/leader')
  },
  /** @param {string} key */
  async acquire(key) {
    const { ID } = await call('PUT', 'session/create', { TTL: `${ttl}ms`, LockDelay: '0s' })
    const { Results } = await change('lock', key, ID)
    if (!Results) throw busy() // the session ends by itself
    keep(key, ID)
    return { lease_ms: ttl, token: Results[0].KV.ModifyIndex }
  },
  /** @param {string} key */
  async release(key) {
    const session = kept(key)
    if (!session || !(await change('unlock', key, session)).Results) throw notHeld()
  },
}, { name: 'consul-session', version: '1', capabilities: ['lease', 'token', 'actors', 'confirms'] })
