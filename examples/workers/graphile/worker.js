// A Graphile Worker: each job sends an e-mail (a row in "sent"). IDEMPOTENT=1 skips jobs that were sent.
// A killed worker's job stays locked for four hours.
import { setTimeout as sleep } from 'node:timers/promises'
import { run, runMigrations } from 'graphile-worker'

/** @param {string} message */
const log = message => console.log(new Date().toISOString(), message)
const connectionString = process.env.DATABASE_URL
const insert = `INSERT INTO sent VALUES ($1)${process.env.IDEMPOTENT ? ' ON CONFLICT DO NOTHING' : ''}`

/** @type {import('graphile-worker').Task} */
const mail = async (_, helpers) => {
  for (let step = 0; step < 4; step++) {
    log(`working on ${helpers.job.id}`)
    await sleep(Number(process.env.STEP_MS) || 60)
  }
  await helpers.query(insert, [helpers.job.id])
  log('done')
}

if (process.argv[2] === 'setup') {
  await runMigrations({ connectionString })
} else {
  await run({ connectionString, concurrency: 1, pollInterval: 200, taskList: { mail } })
  log('ready')
}
