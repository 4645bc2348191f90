// A lock that follows the script of TestKitsCancelTheCaller.
import { once } from 'node:events'
import { lost, poll, serve } from '../node/adapter.js'

serve({
  async open() {},
  async acquire(key, wait, signal) {
    if (key === 'waits') {
      lost(key)
      await poll(() => false, wait)
    }
    if (key === 'yields') signal.throwIfAborted()
    return { token: wait === Infinity ? 1 : 0 }
  },
  async close(signal) {
    lost('close')
    await once(signal, 'abort')
    throw signal.reason
  },
}, { name: 'signals', version: '1', capabilities: ['wait', 'block', 'cancel', 'actors', 'lost'] })
