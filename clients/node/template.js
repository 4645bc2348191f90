// An adapter to copy, together with adapter.js. Its lock is a file that exists while a
// client holds the lock. Replace everything about files.
import { mkdir, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { busy, notHeld, serve } from './adapter.js'

const held = new Set()
let dir
const path = key => join(dir, encodeURIComponent(key))

serve({
  // Connect to servers[0].url. ttl is the lease to request, in milliseconds. All clients
  // connect at the same time.
  async open(servers, ttl) {
    // Each run has its own folder, since killed clients leave their files behind.
    dir = join(tmpdir(), 'my-locks-' + encodeURIComponent(servers[0]?.url ?? ''))
    await mkdir(dir, { recursive: true })
  },
  async acquire(key, wait) {
    try {
      await (await open(path(key), 'wx')).close()
    } catch (e) {
      throw e.code === 'EEXIST' ? busy() : e // certainly not granted, or nobody knows
    }
    held.add(key)
    return {} // or token, lease_ms, valid_ms: what the lock has of these
  },
  async release(key) {
    if (!held.delete(key)) throw notHeld()
    await rm(path(key))
  },
}, {
  name: 'template',
  version: '1',
  // What the lock can do: wait, token, lease, renew, check, lost, deadline, reentrant,
  // and keepalive if it renews its lease by itself.
  // Add "confirms" if release fails when the lock was gone, "block" if wait may be Infinity, and
  // "cancel" if your library takes the AbortSignal that then is each function's last argument.
  // Add "exits" if the process ends on purpose after losing a lock.
  // More kinds: "actors" if tasks may use the lock at the same time (store grants with keep and kept),
  // "shared" with a function acquireShared, "shutdown" if a function close releases all
  // locks, "durable" if grants survive a restart of the servers. A semaphore adds permits: N.
  capabilities: [],
})
