// Tests our own lock with ioredis: SET NX PX, and scripts that compare the value
// before they renew or delete it.
// With the argument "ioredis-defaults", ioredis repeats commands and has no timeout.
import { randomUUID } from 'node:crypto'
import { createRequire } from 'node:module'
import Redis from 'ioredis'
import { keep, kept, notHeld, poll, serve } from './adapter.js'

const connection = process.argv.includes('ioredis-defaults') ? {} : { commandTimeout: 5000, maxRetriesPerRequest: 0 }
let redis, ttl

async function ifMine(key, command, ...args) {
  const value = kept(key)
  if (!value) throw notHeld()
  const script = `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('${command}', KEYS[1], unpack(ARGV, 2)) else return 0 end`
  if (await redis.eval(script, 1, key, value, ...args) !== 1) throw notHeld()
}

serve({
  async open(servers, ms) {
    ttl = ms
    redis = new Redis(servers[0].url, connection)
    redis.on('error', e => console.error(e.message))
  },
  async acquire(key, wait) {
    const value = randomUUID()
    await poll(() => redis.set(key, value, 'PX', ttl, 'NX'), wait)
    keep(key, value)
    return { lease_ms: ttl }
  },
  async renew(key) {
    await ifMine(key, 'pexpire', ttl)
    return { lease_ms: ttl }
  },
  async release(key) {
    await ifMine(key, 'del')
  },
}, {
  name: 'ioredis',
  version: createRequire(import.meta.url)('ioredis/package.json').version,
  capabilities: ['wait', 'lease', 'renew', 'actors', 'confirms'],
})
