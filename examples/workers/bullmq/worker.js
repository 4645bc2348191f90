// A BullMQ worker: each job sends an e-mail (a row in "sent"). IDEMPOTENT=1 skips jobs that were sent.
import { Queue, Worker } from 'bullmq'
import pg from 'pg'

const connection = { url: process.env.REDIS_URL }
const insert = `INSERT INTO sent VALUES ($1)${process.env.IDEMPOTENT ? ' ON CONFLICT DO NOTHING' : ''}`
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', console.error)

/** @param {import('bullmq').Job} job */
async function mail(job) {
  await db.query(insert, [job.id])
  console.log(new Date().toISOString(), `done ${job.id}`)
}

if (process.argv[2] === 'add') {
  const queue = new Queue('mail', { connection })
  await queue.add('mail', {}, { attempts: 10 })
  await queue.close()
} else {
  const worker = new Worker('mail', mail, { connection, lockDuration: 2000, stalledInterval: 1000 })
  worker.on('error', console.error)
  process.once('SIGTERM', () => worker.close().then(() => db.end()))
}
