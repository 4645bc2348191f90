// The scripted lock of TestLibrariesServeAllKinds.
import { actor, lost, serve } from '../node/adapter.js'

let release
const released = new Promise(resolve => { release = resolve })

serve({
  async open() {},
  async acquire(key, wait) {
    if (wait) await released
    if (key === 'doomed') lost(key, actor())
    return { token: wait ? 2 : 1 }
  },
  async acquireShared() { return { token: 3 } },
  async release() { release() },
  async close() { console.log('closed') },
}, { name: 'kinds', version: '1', capabilities: ['wait', 'token', 'lost', 'reentrant', 'actors', 'shared', 'shutdown'] })
