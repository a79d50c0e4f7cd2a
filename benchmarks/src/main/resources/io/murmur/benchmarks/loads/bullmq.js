// The BullMQ client of "./murmur bench features"; see BullMq.java. Each input line is the JSON array
// [FUNCTION, ARGUMENTS], and each output line is the function's result. An exception ends the process.
const { randomBytes } = require('node:crypto');
const readline = require('node:readline');
const { Queue, Worker } = require('bullmq');

const JOBS_PER_BULK = 100;
const MAX_BULK_ATTEMPTS = 5;
const MAX_IDLE_SECONDS = 60;
// With the defaults, a job whose worker received an error would wait up to a minute for its next delivery.
const WORKER = { concurrency: 50, autorun: false, lockDuration: 10_000, stalledInterval: 5000, maxStalledCount: 10 };

const connection = (port) => ({ host: '127.0.0.1', port });
// Returns a job's data, with 100 random characters.
const data = () => ({ value: randomBytes(75).toString('base64') });
const now = () => Math.round(performance.now() * 1e6);

let queue;
let workers;
let errors;

// BullMQ ignores a job whose id exists, so a retry adds no job twice.
async function addBulk(first, length) {
  const jobs = Array.from({ length }, (_, i) => ({ name: 'job', data: data(), opts: { jobId: `job${first + i}` } }));
  for (let attempt = 1; ; attempt++) {
    try {
      return await queue.addBulk(jobs);
    } catch (error) {
      if (attempt === MAX_BULK_ATTEMPTS) throw error;
      errors.push(error.message);
    }
  }
}

const functions = {
  // Creates a queue with a backlog, and connects its workers without starting them.
  async open({ name, port, backlog, workerPorts }) {
    errors = [];
    queue = new Queue(name, { connection: connection(port) });
    workers = workerPorts.map((each) => new Worker(name, async () => {}, { ...WORKER, connection: connection(each) }));
    await Promise.all([queue, ...workers].map((client) => client.waitUntilReady()));
    for (let added = 0; added < backlog; added += JOBS_PER_BULK) {
      await addBulk(added, Math.min(JOBS_PER_BULK, backlog - added));
    }
    return {};
  },

  async add({ nanos }) {
    const latencyNanos = [];
    const start = now();
    do {
      const sent = now();
      await queue.add('job', data()).catch((error) => errors.push(error.message));
      latencyNanos.push(now() - sent);
    } while (now() - start < nanos);
    return { jobs: latencyNanos.length - errors.length, nanos: now() - start, latencyNanos, errors };
  },

  // Runs the workers until all jobs are completed, or none has been completed for MAX_IDLE_SECONDS.
  async drain({ backlog }) {
    const start = now();
    let jobs = 0;
    let lastCompletion = start;
    let timer;
    await new Promise((resolve) => {
      for (const worker of workers) {
        worker.on('error', (error) => errors.push(error.message));
        worker.on('failed', (job, error) => errors.push(error.message));
        worker.on('completed', () => {
          lastCompletion = now();
          if (++jobs === backlog) resolve();
        });
        worker.run();
      }
      // A job can be completed although its worker received an error, and then there is no event.
      timer = setInterval(async () => {
        const isDone = errors.length > 0 && (await queue.getCompletedCount().catch(() => 0)) >= backlog;
        if (isDone || now() - lastCompletion > MAX_IDLE_SECONDS * 1e9) resolve();
      }, 1000);
    });
    clearInterval(timer);
    return { jobs, nanos: lastCompletion - start, latencyNanos: [], errors };
  },

  // Stops the workers, and returns the queue's numbers of jobs.
  async close() {
    await Promise.all(workers.map((worker) => worker.close()));
    const { waiting, active, completed, failed } = await queue.getJobCounts();
    await queue.close();
    return { waiting, active, completed, failed };
  },
};

(async () => {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [name, args] = JSON.parse(line);
    console.log(JSON.stringify(await functions[name](args)));
  }
  process.exit(0);
})().catch((error) => {
  // The whole error would include the source of a Lua script.
  console.error(error.stack);
  process.exit(1);
});
