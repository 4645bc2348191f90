summary: advisory-lock's tryLock, with a connection for each acquire
manual: https://github.com/olalonde/advisory-lock
ecosystem: npm
package: advisory-lock
version: 2.0.0
since: 2.0.0
adapter: [../../node/advisory-lock.js]
hooks: [advisory-lock]
backends: [postgres-session, pgbouncer-*-session]
crash: The library's pg.Client has no listener for error, and the caller cannot add one, so a broken connection ends the process. See src/index.ts, newClient.
variants:
  - {name: block, args: [block], summary: "lock(), which waits without a limit"}
expected: []
