// lockcheck's client protocol for lock libraries in Node. Copy this file next to
// your adapter; it needs nothing but Node 18.
// See https://github.com/lockcheck/lockcheck/blob/main/docs/client-protocol.md.
import { AsyncLocalStorage } from 'node:async_hooks'
import http from 'node:http'
import readline from 'node:readline'
import v8 from 'node:v8'
import vm from 'node:vm'

// NoEffect means that the operation certainly had no effect: another client holds the
// lock, or this one did not. After any other error, nobody knows.
export class NoEffect extends Error {}
export const busy = why => new NoEffect(why ?? 'lock is held by another')
export const notHeld = why => new NoEffect(why ?? 'lock is not held')

const send = (message, sent) => process.stdout.write(JSON.stringify(message) + '\n', sent)

// The request that is being served: its actor, its signal, and when the last attempt of its acquire began.
const current = new AsyncLocalStorage()

// The adapters, which stay referenced after "end".
const served = new Set()

// actor returns the actor whose request is being served, or undefined without "actors".
export const actor = () => current.getStore()?.actor

const holds = new Map() // by actor and key: the token, and how many acquires are not released
const objects = new Map() // by actor: what it keeps, by key, the oldest first

// keep keeps the library's object for this actor and key, and returns it. The object stays while the actor
// holds the key, or while it is among the last few others. So a second release can reach it, and nothing leaks.
export function keep(key, value) {
  const name = actor()
  const mine = objects.get(name) ?? new Map()
  mine.delete(key)
  const idle = [...mine.keys()].filter(k => !holds.has(`${name} ${k}`))
  for (const k of idle.slice(0, -8)) mine.delete(k)
  objects.set(name, mine.set(key, value))
  return value
}

// kept returns what this actor has given to keep, or undefined.
export const kept = key => objects.get(actor())?.get(key)

// lost says that the library has told the client of the loss of its lock. Call it once for
// each grant, and name the capability "lost". With "actors", pass what actor() returned
// during the acquire.
export const lost = (key, holder = actor()) => send({ f: 'lost', key, actor: holder })

// serve answers requests with lock, an object of async functions:
//
//   open(servers, ttl)        connect: an array of {name, software, url}, milliseconds
//   acquire(key, wait)        take the lock within wait milliseconds; 0: try once;
//                             with "block", Infinity: no limit
//   acquireShared(key, wait)  with "shared": the same for a reader
//   release(key)              give it up
//   renew(key), check(key)    if capabilities name them
//   close()                   optional: shut down; with "shutdown", release all locks
//
// acquire and renew return an object with token, lease_ms and valid_ms, as far as the
// lock has them.
//
// With "cancel", all functions but open get an AbortSignal as one more argument. Pass it to the
// library even if it is aborted already, and let the library's error pass.
//
// With "actors", calls of different actors run at the same time. permits makes the lock a
// semaphore with that many permits. production_ttl_ms is the lease that the lock has in production.
export function serve(lock, { name, version, capabilities, permits = 0, production_ttl_ms = /** @type {number | undefined} */ (undefined) }) {
  console.log = console.error // a print by mistake must not be taken for an answer
  const semaphore = permits ? { permits, capabilities: [...new Set([...capabilities, 'semaphore'])] } : {}
  const open = new Set() // promises of the requests that are not answered
  const controllers = new Map() // with "cancel": of the same requests, by id
  served.add(lock)

  async function perform(q) {
    const mine = `${q.actor} ${q.key}`
    const { token, depth = 0 } = holds.get(mine) ?? {}
    const signal = q.signal ? [q.signal] : []
    switch (q.f) {
      case 'open':
        await lock.open(q.servers ?? [], q.ttl_ms ?? 0)
        return { protocol: 1, name, version, capabilities, measures: true, ends: true, production_ttl_ms, ...semaphore }
      case 'acquire': {
        const wait = q.block && capabilities.includes('block') ? Infinity : q.wait_ms ?? 0
        const asked = q.tried = performance.now()
        const grant = { ...await lock[q.mode === 'shared' ? 'acquireShared' : 'acquire'](q.key, wait, ...signal) }
        // lease_ms must count from the request, but the lease began with the last attempt.
        if (grant.lease_ms) grant.lease_ms += Math.floor(q.tried - asked)
        const nested = capabilities.includes('reentrant')
        holds.set(mine, nested ? { token: grant.token ?? token, depth: depth + 1 } : { token: grant.token })
        return grant
      }
      case 'renew':
      case 'check':
        if (!capabilities.includes(q.f)) break
        if (q.f === 'check') return { value: await lock.check(q.key, ...signal) }
        return await lock.renew(q.key, ...signal)
      case 'release':
        if (depth > 1) holds.set(mine, { token, depth: depth - 1 })
        else holds.delete(mine)
        await lock.release(q.key, ...signal)
        return {}
      case 'write':
        await ask('POST', token === undefined ? q.url : `${q.url}&token=${token}`)
        return { token }
      case 'read':
        return { value: await ask('GET', q.url) }
      case 'measure':
        return { value: measure() }
      case 'close':
        if (lock.close) {
          await Promise.all(open) // the earlier ones: an acquire could leave a lock behind
          await lock.close(...signal)
        }
        return {}
      case 'end': // from now on, only the library's timers and connections keep the process alive
        input.off('close', exit).close()
        process.stdin.destroy()
        return {}
    }
    throw new NoEffect(`cannot ${q.f}`)
  }

  async function answer(q) {
    let r
    try {
      r = { type: 'ok', ...(await perform(q)) }
    } catch (e) {
      r = { type: e instanceof NoEffect ? 'fail' : 'info', error: String(e?.message ?? e) || 'unknown' }
      if (r.type === 'info') r = { ...r, thrown: thrown(e) }
    }
    controllers.delete(q.id)
    send({ id: q.id, ...r }, () => q.f === 'close' && exit())
  }

  function signalFor(q) {
    const controller = new AbortController()
    controllers.set(q.id, controller)
    if (q.cancelled) controller.abort()
    return controller.signal
  }

  const exit = () => process.exit(0)
  const input = readline.createInterface({ input: process.stdin })
    .on('line', line => {
      const q = JSON.parse(line)
      if (q.f === 'cancel') return controllers.get(q.id)?.abort()
      if (capabilities.includes('cancel')) q.signal = signalFor(q)
      const answered = current.run(q, answer, q).then(() => open.delete(answered))
      open.add(answered)
    })
    .on('close', exit) // the harness is gone
}

// thrown describes an exception by its type, and by its innermost place outside Node itself.
function thrown(e) {
  const frames = String(e?.stack).split('\n').filter(line => /^\s+at /.test(line) && !line.includes(import.meta.url))
  const place = frames.map(line => /[/\\][^()]*:\d+(?=:\d+\)?$)/.exec(line.includes('node:') ? '' : line)?.[0]).find(Boolean) ?? ''
  const at = place.includes('/node_modules/') ? place.split('/node_modules/').at(-1) : place.split('/').at(-1)
  return { type: e?.constructor?.name || typeof e, at }
}

let collectGarbage

// measure counts the timers and handles that keep the event loop alive, and the bytes in use.
function measure() {
  v8.setFlagsFromString('--expose-gc')
  collectGarbage ??= vm.runInNewContext('gc')
  collectGarbage()
  const { heapUsed, external } = process.memoryUsage()
  const code = v8.getHeapCodeStatistics() // it grows while the compiler warms up
  const memory = heapUsed + external - code.code_and_metadata_size - code.bytecode_and_metadata_size
  return { threads: process.getActiveResourcesInfo().length, memory }
}

// poll calls attempt until it returns something true or wait milliseconds have
// passed, for locks that cannot wait by themselves. It makes no further attempt once the
// caller is cancelled.
export async function poll(attempt, wait, delay = 10) {
  const request = current.getStore() ?? {}
  for (const end = performance.now() + wait; ;) {
    request.tried = performance.now()
    const got = await attempt()
    if (got) return got
    if (performance.now() >= end) throw busy()
    await new Promise(resolve => setTimeout(resolve, delay))
    request.signal?.throwIfAborted()
  }
}

// ask sends a write or a read to the resource, as the protocol requires. It avoids fetch,
// whose first call can take as long as a lease.
async function ask(method, url) {
  const r = await new Promise((answered, failed) => {
    http.request(url, { method, agent: false, signal: AbortSignal.timeout(5000) }, answered)
      .on('error', e => failed(e.code === 'ECONNREFUSED' ? new NoEffect('no connection to the resource') : e))
      .end()
  })
  let body = ''
  for await (const chunk of r.setEncoding('utf8')) body += chunk
  if (r.statusCode === 409) throw new NoEffect(body)
  if (r.statusCode !== 200) throw new Error(`status ${r.statusCode}: ${body}`)
  return body
}
