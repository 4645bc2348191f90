// A pg-boss worker: each job sends an e-mail (a row in "sent"). IDEMPOTENT=1 skips jobs that were sent.
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { PgBoss } from 'pg-boss'

/** @param {string} message */
const log = message => console.log(new Date().toISOString(), message)
const connectionString = process.env.DATABASE_URL
const insert = `INSERT INTO sent VALUES ($1)${process.env.IDEMPOTENT ? ' ON CONFLICT DO NOTHING' : ''}`
const db = new pg.Pool({ connectionString }).on('error', () => {})
const boss = new PgBoss({ connectionString, superviseIntervalSeconds: 1, monitorIntervalSeconds: 1 }).on('error', error => log(error.message))

await boss.start()
if (process.argv[2] === 'setup') {
  await boss.createQueue('mail', { expireInSeconds: 2, retryLimit: 10 })
  await boss.stop({ graceful: false })
} else {
  await boss.work('mail', { pollingIntervalSeconds: 0.5 }, async ([job]) => {
    for (let step = 0; step < 4; step++) {
      log(`working on ${job.id}`)
      await sleep(Number(process.env.STEP_MS) || 50)
    }
    await db.query(insert, [job.id])
    log(`done ${job.id}`)
  })
  log('ready')
}
