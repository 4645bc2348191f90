// A correct lock on etcd, for `lockcheck run`. Replace the three methods with calls of your own lock.
import { Buffer } from 'node:buffer'
import http from 'node:http'
import { performance } from 'node:perf_hooks'
import { text } from 'node:stream/consumers'
import { busy, keep, kept, notHeld, serve } from './adapter.js'

let url = ''
let seconds = 0

serve({
  /**
   * Connects to the servers of `backend` in lockcheck.yaml.
   * @param {{url: string}[]} servers
   * @param {number} ttl the lease to request, in milliseconds
   */
  async open(servers, ttl) {
    url = servers[0].url
    seconds = Math.ceil(ttl / 1000)
  },

  /**
   * Tries once. busy means "certainly not granted"; after any other error, nobody knows.
   * @param {string} key
   */
  async acquire(key) {
    const asked = performance.now()
    const lease = (await etcd('lease/grant', { TTL: seconds })).ID
    const put = { request_put: { key: encode(key), lease } }
    const answer = await etcd('kv/txn', { compare: [created(key, 0)], success: [put] })
    if (!answer.succeeded) throw busy()
    if (performance.now() - asked >= seconds * 1000) throw new Error('the lease was over when the answer came')
    const token = keep(key, Number(answer.header.revision)) // keep your library's lock object instead
    return { token, lease_ms: seconds * 1000 }
  },

  /**
   * notHeld means "certainly not held". Let a second release reach your library too.
   * @param {string} key
   */
  async release(key) {
    const token = kept(key)
    if (!token) throw notHeld('never acquired')
    const mine = [created(key, token)] // with mine = [], this deletes anybody's lock
    const remove = { request_delete_range: { key: encode(key) } }
    const answer = await etcd('kv/txn', { compare: mine, success: [remove] })
    if (!answer.succeeded) throw notHeld('the lease has ended')
  },
}, {
  name: 'my-lock',
  version: '1',
  // What the lock can do. Remove 'token' if yours has no fencing token.
  // 'actors': tasks call these methods at the same time; keep and kept are for one task.
  // 'confirms': release fails if the lock was gone. Add 'keepalive' if it renews its lease by itself.
  // Use a library as its manual does: add 'wait' and 'block' for its own ways to wait, and
  // 'cancel' if it takes the AbortSignal that then is each method's last argument. There is more:
  // https://github.com/lockcheck/lockcheck/blob/main/docs/client-protocol.md#capabilities
  capabilities: ['lease', 'token', 'actors', 'confirms'],
})

// These three functions stand in for a library.

/**
 * Returns the condition that key was created at revision. 0 means that it does not exist.
 * @param {string} key
 * @param {number} revision
 */
function created(key, revision) {
  return { key: encode(key), target: 'CREATE', create_revision: revision }
}

/** @param {string} key */
function encode(key) {
  return Buffer.from(key).toString('base64')
}

/**
 * Avoids fetch, whose first call can take as long as a lease.
 * @param {string} call
 * @param {object} request
 */
async function etcd(call, request) {
  const answer = await new Promise((resolve, reject) => {
    const options = { method: 'POST', agent: false, signal: AbortSignal.timeout(5000) }
    http.request(`${url}/v3/${call}`, options, resolve).on('error', reject).end(JSON.stringify(request))
  })
  const body = await text(answer)
  if (answer.statusCode !== 200) throw new Error(body)
  return JSON.parse(body)
}
