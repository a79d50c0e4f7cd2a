// The part of the driver protocol (see ../run) that the Node.js drivers share.
const fs = require('node:fs');
const readline = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');

const addresses = process.env.PORTS.split(',').map((port) => ({ host: '127.0.0.1', port: Number(port) }));
const record = (event, ids) => fs.appendFileSync('events', ids.map((id) => `${event} ${id}\n`).join(''));

exports.concurrency = Number(process.env.CONCURRENCY);
exports.leaseMillis = 1000 * process.env.LEASE_SECONDS;
exports.connection = addresses.length === 1
  ? addresses[0]
  : { sentinels: addresses, name: 'mymaster', failoverDetector: true, sentinelCommandTimeout: 2000 };

exports.perform = async ({ data: { id } }) => {
  record('started', [id]);
  if (fs.existsSync(`${id}.fail`)) {
    fs.unlinkSync(`${id}.fail`);
    throw new Error('planned failure');
  }
  while (fs.existsSync(`${id}.hold`)) await sleep(20);
  record('done', [id]);
};

// producer() returns a function that enqueues jobs, and worker() returns one that stops the worker.
exports.main = async ({ producer, worker }) => {
  if (process.argv[2] === 'work') {
    const stop = worker();
    process.on('SIGTERM', () => stop().then(() => process.exit(0)));
    return;
  }
  const enqueue = producer();
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [delaySeconds, ...ids] = line.split(' ');
    await enqueue(ids, 1000 * delaySeconds);
    record('enqueued', ids);
  }
  process.exit(0);
};
