const { Queue, Worker } = require('bullmq');
const { concurrency, connection, leaseMillis, main, perform } = require('./driver');

main({
  producer() {
    const queue = new Queue('bullmq', { connection, defaultJobOptions: { attempts: 3, backoff: 100 } });
    return (ids, delay) => queue.addBulk(ids.map((id) => ({ name: 'job', data: { id }, opts: { delay } })));
  },
  worker() {
    const worker = new Worker('bullmq', perform, {
      connection, concurrency, lockDuration: leaseMillis, stalledInterval: leaseMillis, maxStalledCount: 10,
    });
    worker.on('error', console.error);
    return () => worker.close();
  },
});
