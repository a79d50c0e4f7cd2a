const Queue = require('bull');
const { concurrency, connection, leaseMillis, main, perform } = require('./driver');

const queue = new Queue('bull', {
  redis: connection,
  defaultJobOptions: { attempts: 3, backoff: 100 },
  settings: { lockDuration: leaseMillis, stalledInterval: leaseMillis, maxStalledCount: 10 },
});
queue.on('error', console.error);

main({
  producer: () => (ids, delay) => queue.addBulk(ids.map((id) => ({ data: { id }, opts: { delay } }))),
  worker() {
    queue.process(concurrency, perform);
    return () => queue.close();
  },
});
