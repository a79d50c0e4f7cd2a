// Writes a new key every 50 ms through a Sentinel client. Usage: sentinel.js ioredis|node-redis PREFIX HOST:PORT...
//
// Prints "ok KEY MILLISECONDS" or "failed KEY MILLISECONDS REASON" for each write. Exits when standard input closes.
'use strict';

const INTERVAL = 50;
// A paused process keeps its connections open, and by default these libraries wait forever.
const TIMEOUT = 2000;

const [library, prefix, ...addresses] = process.argv.slice(2);
const sentinels = addresses.map((address) => {
  const [host, port] = address.split(':');
  return { host, port: Number(port) };
});

async function connect() {
  if (library === 'ioredis') {
    const Redis = require('ioredis');
    const client = new Redis({ sentinels, name: 'mymaster', failoverDetector: true, sentinelCommandTimeout: TIMEOUT });
    // Ignore connection errors: the client reconnects, and affected commands fail individually.
    client.on('error', () => {});
    return client;
  }
  const { createSentinel } = require('redis');
  // With a ping every second, the socket times out only if the server is unresponsive.
  const options = { pingInterval: TIMEOUT / 2, socket: { socketTimeout: TIMEOUT } };
  const client = createSentinel({
    name: 'mymaster',
    sentinelRootNodes: sentinels,
    nodeClientOptions: options,
    sentinelClientOptions: options,
  });
  client.on('error', () => {});
  return client.connect();
}

async function main() {
  let open = true;
  process.stdin.on('end', () => (open = false)).resume();
  const client = await connect();
  for (let i = 0; open; i++) {
    const key = `${prefix}${i}`;
    const began = performance.now();
    const took = () => Math.round(performance.now() - began);
    try {
      await client.set(key, key);
      console.log(`ok ${key} ${took()}`);
    } catch (error) {
      console.log(`failed ${key} ${took()} ${error.message}`);
    }
    await new Promise((done) => setTimeout(done, Math.max(0, INTERVAL - took())));
  }
  process.exit(0);
}

main();
