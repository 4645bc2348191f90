// The scripted lock of TestAllKitsAnswerTheSameExamples.
import { busy, serve } from '../node/adapter.js'

let held, lease

serve({
  async open(servers, ttl) {
    held = servers.map(server => server.url).join(' ')
    lease = ttl
  },
  async acquire(key, wait) {
    if (key === 'busy') throw busy()
    held = key
    return { token: wait, lease_ms: lease }
  },
  async check(key) { return key === held },
  async release(key) { throw new Error(key) },
}, { name: 'examples', version: '1', capabilities: ['token', 'lease', 'check'], production_ttl_ms: 30000 })
