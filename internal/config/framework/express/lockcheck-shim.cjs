// "lockcheck init express" wrote this file. lockcheck.yaml loads it into every Node process of a test:
// the migration, the copies of the application, and the test runner. Anywhere else it does nothing.
//
// It changes only Node's own modules, because those are the only ones that Jest shares with the tests.
'use strict'

const fs = require('node:fs')
const http = require('node:http')
const net = require('node:net')
const { resolve } = require('node:path')
const { URL } = require('node:url')
const util = require('node:util')

const env = process.env

/** The servers of this process that pass their requests to an Express application. @type {WeakSet<net.Server>} */
const applications = new WeakSet()

/** The other servers of this process, such as the mocks of a test. @type {Set<net.Server>} */
const mocks = new Set()

/** For each kind of server: the scheme of its URLs, its usual port, and the packages that connect to it. */
const DRIVERS = [
  { scheme: 'postgres:', port: 5432, packages: ['pg', 'postgres'] },
  { scheme: 'mysql:', port: 3306, packages: ['mysql', 'mysql2', 'mariadb'] },
  { scheme: 'redis:', port: 6379, packages: ['ioredis', 'iovalkey', 'redis', '@redis/client'] },
  { scheme: 'mongodb:', port: 27017, packages: ['mongodb'] }
]

if (env.LOCKCHECK_URL) {
  // A child process may start in another folder.
  env.NODE_OPTIONS = env.NODE_OPTIONS?.replace(/(\.\.?\/)+lockcheck-shim\.cjs/, () => JSON.stringify(__filename)) ?? ''
  // Vitest gives its workers a BASE_URL of its own.
  env.LOCKCHECK_BASE_URL ||= env.BASE_URL?.startsWith('http://') ? env.BASE_URL : ''

  watchServers()
  if (env.LOCKCHECK_BASE_URL) divertSupertest(Number(new URL(env.LOCKCHECK_BASE_URL).port))
  if (env.LOCKCHECK_PORT) moveApplication(Number(env.LOCKCHECK_PORT))
  if (env.LOCKCHECK_SERVERS) confineDrivers(env.LOCKCHECK_SERVERS.split(',').map(url => new URL(url)))
  if (env.LOCKCHECK_ENV_FILES) loadEnvFiles(env.LOCKCHECK_ENV_FILES.split(',').map(file => resolve(__dirname, file)))
}

/** Fills `applications` and `mocks`. */
function watchServers() {
  // The constructor of a server adds its handler with "on". Socket.IO later hides that handler in its own.
  const on = http.Server.prototype.on
  /** @this {http.Server} @param {string} event @param {any} handler */
  http.Server.prototype.on = function (event, handler) {
    const isExpress = typeof handler?.handle === 'function' && typeof handler.set === 'function'
    if (event === 'request' && isExpress) applications.add(this)
    return Reflect.apply(on, this, [event, handler])
  }

  const listen = net.Server.prototype.listen
  /** @this {net.Server} @param {any[]} args */
  net.Server.prototype.listen = function (...args) {
    if (!applications.has(this)) {
      mocks.add(this)
      this.once('close', () => mocks.delete(this))
    }
    return Reflect.apply(listen, this, args)
  }
}

/**
 * Sends supertest's requests for an Express application to lockcheck. supertest asks a server for its
 * address, and gets lockcheck's.
 * @param {number} port the port of BASE_URL
 */
function divertSupertest(port) {
  // The tests get that port as their PORT. If they import a module that listens there, it takes a free port instead.
  const displaced = new WeakSet()
  choosePorts((server, wanted) => {
    if (wanted !== port) return undefined
    displaced.add(server)
    return 0
  })

  const address = net.Server.prototype.address
  net.Server.prototype.address = function () {
    const caller = callingPackage()
    const isDiverted = caller === 'supertest' && applications.has(this)
    const seemsToListen = displaced.has(this) && this.listening
    if (isDiverted || seemsToListen) return { address: '127.0.0.1', family: 'IPv4', port }
    return address.call(this)
  }
}

/**
 * Lets the first Express application of this process listen on another port than the one in its source.
 * @param {number} port
 */
function moveApplication(port) {
  let isTaken = false
  choosePorts(server => {
    if (isTaken || !applications.has(server)) return undefined
    isTaken = true
    return port
  })
}

/**
 * Lets a function replace the port on which a server listens.
 * @param {(server: net.Server, wanted: number) => number | undefined} choose returns undefined to keep the port
 */
function choosePorts(choose) {
  const listen = net.Server.prototype.listen
  /** @this {net.Server} @param {any[]} args */
  net.Server.prototype.listen = function (...args) {
    const hasOptions = typeof args[0] === 'object' && args[0] !== null
    const wanted = Number(hasOptions ? args[0].port : args[0])
    const port = Number.isInteger(wanted) ? choose(this, wanted) : undefined
    if (port !== undefined) args[0] = hasOptions ? { ...args[0], port } : port
    return Reflect.apply(listen, this, args)
  }
}

/**
 * Keeps database drivers away from your own servers. A connection to any other address goes to lockcheck's
 * server of the same kind, and fails if lockcheck has none. supertest must not leave this machine either.
 * @param {URL[]} servers those that lockcheck has started
 */
function confineDrivers(servers) {
  const reported = new Set()
  const connect = net.Socket.prototype.connect
  /** @this {net.Socket} @param {any[]} args */
  net.Socket.prototype.connect = function (...args) {
    const given = args.flat() // net.connect passes its arguments as one array
    const wanted = optionsOf(given)
    const port = Number(wanted.port)
    const caller = callingPackage()
    if (caller === 'superagent' && !wanted.path && !isLocal(wanted.host)) {
      throw new Error(`lockcheck-shim: refused a request to ${wanted.host}, because a test must not reach another host`)
    }
    const driver = DRIVERS.find(d => d.packages.includes(caller)) ?? DRIVERS.find(d => d.port === port)
    if (!driver || belongsToTest(wanted, servers)) return Reflect.apply(connect, this, args)

    const address = wanted.path ?? `${wanted.host ?? 'localhost'}:${port}`
    const server = servers.find(url => url.protocol === driver.scheme)
    if (!server) throw new Error(`lockcheck-shim: refused a connection to ${address}, because LOCKCHECK_SERVERS in lockcheck.yaml has no ${driver.scheme}// server`)
    if (!reported.has(address)) console.error(`lockcheck-shim: a connection to ${address} goes to lockcheck's server instead`)
    reported.add(address)

    const options = { ...wanted, path: undefined, family: undefined, host: server.hostname, port: Number(server.port) }
    const callback = given.find(arg => typeof arg === 'function')
    return Reflect.apply(connect, this, [options, callback])
  }
}

/** @typedef {{ host?: string, port?: number | string, path?: string }} Destination */

/**
 * @param {any[]} args those of socket.connect, in any of its forms
 * @returns {Destination}
 */
function optionsOf([first, second]) {
  if (typeof first === 'object') return first ?? {}
  if (Number.isNaN(Number(first))) return { path: first }
  return { port: first, host: typeof second === 'string' ? second : undefined }
}

/**
 * Reports whether a connection leads to one of lockcheck's servers, or to a mock in this process.
 * @param {Destination} destination
 * @param {URL[]} servers
 * @returns {boolean}
 */
function belongsToTest({ host, port, path }, servers) {
  if (path) return false
  const isServer = servers.some(url => url.port === String(port) && (isLocal(host) || url.hostname === host))
  const isMock = [...mocks].some(mock => Object(mock.address()).port === Number(port))
  return isServer || (isLocal(host) && isMock)
}

/**
 * @param {string} [host]
 * @returns {boolean}
 */
function isLocal(host = 'localhost') {
  return ['localhost', '127.0.0.1', '0.0.0.0', '::1', '::'].includes(host)
}

/**
 * Gives a value to the variables that have none yet. An earlier file wins, and a missing file is skipped.
 * @param {string[]} files
 */
function loadEnvFiles(files) {
  if (!util.parseEnv) throw new Error('lockcheck-shim: LOCKCHECK_ENV_FILES needs Node 20.12 or later: list the variables in lockcheck.yaml instead')
  for (const file of files.filter(file => fs.existsSync(file))) {
    const variables = util.parseEnv(fs.readFileSync(file, 'utf8'))
    for (const [name, value] of Object.entries(variables)) env[name] ??= value
  }
  delete env.LOCKCHECK_ENV_FILES // child processes inherit the values
}

/**
 * Returns the npm package whose code has called into Node's own modules, or "" for the project's code.
 * @returns {string}
 */
function callingPackage() {
  const { prepareStackTrace, stackTraceLimit } = Error
  const trace = { stack: /** @type {NodeJS.CallSite[]} */ ([]) }
  Error.prepareStackTrace = (_, frames) => frames
  Error.stackTraceLimit = 20
  Error.captureStackTrace(trace)
  const files = trace.stack.map(frame => frame.getFileName())
  Object.assign(Error, { prepareStackTrace, stackTraceLimit })

  const caller = files.find(file => file && file !== __filename && !file.startsWith('node:'))
  return caller?.match(/.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/)?.[1] ?? ''
}
