// Checks that a job with "removeOnComplete: {age}" removes many old jobs. BullMQ deletes six keys for each of them, in
// the script that completes the job.
const assert = require('node:assert/strict');
const { Queue, Worker } = require('bullmq');
const { connection, perform } = require('./driver');

const OLD_JOBS = 1000; // the most that one script removes by default
const NEW_JOBS = 3;
const AGE_SECONDS = 3600;

const queue = new Queue('retention', { connection });

// Adds jobs, runs them, and returns their ids.
async function complete(count, opts) {
  const jobs = await queue.addBulk(Array.from({ length: count }, (_, id) => ({ name: 'job', data: { id }, opts })));
  const worker = new Worker(queue.name, perform, { connection, concurrency: 50 });
  await new Promise((resolve, reject) => {
    let left = count;
    worker.on('completed', () => --left === 0 && resolve());
    worker.on('failed', (job, error) => reject(error));
    worker.on('error', reject);
  });
  await worker.close();
  return jobs.map((job) => job.id);
}

async function check() {
  // BullMQ takes the time of completion from the worker's clock.
  const now = Date.now;
  Date.now = () => now() - 2000 * AGE_SECONDS;
  const oldIds = await complete(OLD_JOBS, {});
  Date.now = now;
  assert.equal(await queue.getCompletedCount(), OLD_JOBS);

  const newIds = await complete(NEW_JOBS, { removeOnComplete: { age: AGE_SECONDS } });

  assert.deepEqual((await queue.getCompleted()).map((job) => job.id).sort(), newIds.sort());
  assert.deepEqual(await queue.getJobCounts('completed', 'failed'), { completed: NEW_JOBS, failed: 0 });
  assert.deepEqual((await Promise.all(oldIds.map((id) => queue.getJob(id)))).filter(Boolean), []);
  await queue.close();
}

check();
