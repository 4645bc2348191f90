// Tests the job locks of BullMQ. Each key is a queue with at most one job, and a client
// holds the lock while its worker runs that job.
import { randomUUID } from 'node:crypto'
import { createRequire } from 'node:module'
import { setTimeout } from 'node:timers/promises'
import { Queue, Worker } from 'bullmq'
import { busy, notHeld, serve } from './adapter.js'

const queues = new Map()
const held = new Map()
const log = e => console.error(e.message)
let options

function connect(key) {
  const queue = new Queue(encodeURIComponent(key), options)
  queue.on('error', log)
  queues.set(key, queue)
  if (queues.size > 64) { // each has a connection
    const [[name, oldest]] = queues
    queues.delete(name)
    oldest.close().catch(log)
  }
  return queue
}

serve({
  async open(servers, ms) {
    options = { connection: { url: servers[0].url }, lockDuration: ms, stalledInterval: ms / 4, maxStalledCount: 100 }
  },
  async acquire(key, wait) {
    const queue = queues.get(key) ?? connect(key)
    const name = randomUUID()
    let finish, late
    const worker = new Worker(queue.name, () => late || new Promise(resolve => { finish = resolve }), { ...options, name, autorun: false })
    worker.on('error', log)
    const stopped = worker.run()
    try {
      for (const end = performance.now() + wait; !finish; await setTimeout(10)) {
        // This does nothing while there is a job with this id.
        const job = await queue.add('work', {}, { jobId: 'work', removeOnComplete: true, removeOnFail: true })
        if (performance.now() < end || finish || !await job.isActive()) continue
        if ((await queue.getJob('work'))?.processedBy !== name) throw busy() // else it is about to run here
      }
    } catch (e) {
      // A worker that stays would take the job, and renew its lock for ever.
      late = true
      finish?.()
      worker.close().catch(log)
      throw e
    }
    worker.pause(true) // after this job, it takes no other
    held.set(key, { worker, finish, stopped })
    return { lease_ms: options.lockDuration }
  },
  async release(key) {
    if (!held.has(key)) throw notHeld()
    const { worker, finish, stopped } = held.get(key)
    held.delete(key)
    let completed = false
    worker.on('completed', () => { completed = true })
    finish()
    await stopped
    worker.close().catch(log)
    if (!completed) throw notHeld()
  },
}, {
  name: 'bullmq',
  version: createRequire(import.meta.url)('bullmq/package.json').version,
  capabilities: ['wait', 'lease', 'keepalive'],
})
