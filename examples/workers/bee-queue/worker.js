// A Bee-Queue worker: each job sends an e-mail (a row in "sent"). IDEMPOTENT=1 skips jobs that were sent.
import Queue from 'bee-queue'
import pg from 'pg'

const isWorker = process.argv[2] !== 'add'
const insert = `INSERT INTO sent VALUES ($1)${process.env.IDEMPOTENT ? ' ON CONFLICT DO NOTHING' : ''}`
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', console.error)
const queue = new Queue('mail', { redis: { url: process.env.REDIS_URL }, isWorker, getEvents: false, stallInterval: 2000 })
queue.on('error', console.error)

/** @param {Queue.Job<unknown>} job */
async function mail(job) {
  await db.query(insert, [job.id])
  console.log(new Date().toISOString(), `done ${job.id}`)
}

if (isWorker) {
  queue.process(mail)
  queue.checkStalledJobs(1000, error => error && console.error(error))
  process.once('SIGTERM', () => queue.close().then(() => db.end()))
} else {
  await queue.createJob({}).retries(10).save()
  await queue.close()
}
