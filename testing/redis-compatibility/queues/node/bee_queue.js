const Queue = require('bee-queue');
const { concurrency, connection, leaseMillis, main, perform } = require('./driver');

main({
  producer() {
    const queue = new Queue('bee', { redis: connection, isWorker: false });
    return (ids, delay) => Promise.all(ids.map((id) =>
      queue.createJob({ id }).retries(2).backoff('fixed', 100).delayUntil(Date.now() + delay).save()));
  },
  worker() {
    const queue = new Queue('bee', { redis: connection, activateDelayedJobs: true, stallInterval: leaseMillis });
    queue.on('error', console.error);
    queue.process(concurrency, perform);
    queue.checkStalledJobs(leaseMillis);
    return () => queue.close(60_000);
  },
});
