// Tests Redis-backed libraries while a server is killed, restarted and paused.
// Usage: libraries.js HOST:PORT HOST:PORT HOST:PORT
//
// Each library runs rounds of work that check its guarantees. When all have made progress, the script prints WORKING
// and reads the next event for the last server ("killed", "restarted", "thawed"), until standard input closes.
// The other servers must stay up, because some clients know only one of them.
// Prints PASSED as its last line, or exits with an error.
'use strict';
const assert = require('node:assert/strict');
const { randomUUID } = require('node:crypto');
const { once } = require('node:events');
const { createServer } = require('node:http');
const readline = require('node:readline');
const express = require('express');
const session = require('express-session');
const Redis = require('ioredis');
const { createClient, createCluster } = require('redis');

const LIMIT = 10;
const ROUNDS = 20;
// Commands may time out while the servers warm up.
const COLD_ROUNDS = 20;
const MINUTE = 60_000;
// Broadcasts are not stored for disconnected subscribers, so the wait for one is short if it may be lost.
const HEARD_WITHIN = 2000;
const HEARD_WITHIN_WITHOUT_FAULTS = 20_000;

const servers = process.argv.slice(2).map((address) => {
  const [host, port] = address.split(':');
  return { host, port: Number(port), url: `redis://${address}` };
});
const clusterNodes = servers.map(({ host, port }) => ({ host, port: port + 10000 }));
const prefix = `${randomUUID()}:`;
let disturbed = false;
let over = false;

const pause = (millis) => new Promise((done) => setTimeout(done, millis));

async function until(what, holds) {
  const end = Date.now() + MINUTE;
  while (!holds()) {
    if (Date.now() > end) throw new Error(`not within a minute: ${what()}`);
    await pause(20);
  }
}

// Ignore connection errors: the client reconnects, and affected commands fail individually.
const quiet = (client) => client.on('error', () => {});

const ioredisCluster = () => quiet(new Redis.Cluster(clusterNodes));
const nodeRedis = (number) => quiet(createClient({ url: servers[number].url })).connect();
const nodeRedisCluster = () =>
  quiet(createCluster({ rootNodes: clusterNodes.map((socket) => ({ socket })) })).connect();

/** Serves an application on a free port. Errors produce status 503. */
async function listen(app) {
  app.use((error, request, response, next) => response.status(503).send(error.stack));
  const server = createServer(app).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return `http://127.0.0.1:${server.address().port}`;
}

async function ask(url, options) {
  const answer = await fetch(url, options);
  const text = await answer.text();
  if (answer.status === 503) throw new Error(text);
  return { status: answer.status, text, cookie: answer.headers.get('set-cookie')?.split(';')[0] };
}

/** Checks how many requests the rate limiter allowed, even if some requests failed. */
async function limited(calls) {
  const ended = await Promise.allSettled(calls);
  const through = ended.filter(({ value }) => value === true).length;
  assert.ok(through <= LIMIT, `${through} were let through, of ${LIMIT}`);
  const failed = ended.find(({ status }) => status === 'rejected');
  if (failed) throw failed.reason;
  // A retried command counts twice against the limit.
  if (!disturbed) assert.equal(through, LIMIT);
}

async function rateLimiterFlexible() {
  const { RateLimiterRedis } = require('rate-limiter-flexible');
  const limiters = servers.map(() => new RateLimiterRedis({ storeClient: ioredisCluster(), points: LIMIT, duration: 60 }));
  const consume = async (limiter, name) => {
    try {
      await limiter.consume(name);
      return true;
    } catch (refusal) {
      if (refusal instanceof Error) throw refusal;
      return false;
    }
  };
  return (name) => limited(limiters.flatMap((limiter) => Array.from({ length: LIMIT }, () => consume(limiter, name))));
}

async function expressRateLimit() {
  const { rateLimit } = require('express-rate-limit');
  const { RedisStore } = require('rate-limit-redis');
  const client = await nodeRedis(0);
  const cluster = await nodeRedisCluster();
  const stores = [
    new RedisStore({ sendCommand: (...args) => client.sendCommand(args) }),
    new RedisStore({ sendCommandCluster: ({ key, isReadOnly, command }) => cluster.sendCommand(key, isReadOnly, command) }),
  ];
  const urls = await Promise.all(
    stores.map((store) => {
      const app = express();
      app.use(rateLimit({ windowMs: MINUTE, limit: LIMIT, store, keyGenerator: (request) => request.path }));
      app.get('/:name', (request, response) => response.send('served'));
      return listen(app);
    }),
  );
  const served = async (url) => (await ask(url)).status === 200;
  return (name) => limited(urls.flatMap((url) => Array.from({ length: LIMIT }, () => served(`${url}/${name}`))));
}

async function expressSession() {
  // This package exports itself only to import(), which ignores NODE_PATH.
  const { RedisStore } = require(`${process.env.NODE_PATH}/connect-redis/dist/connect-redis.js`);
  const clients = [await nodeRedis(0), await nodeRedisCluster()];
  const urls = await Promise.all(
    clients.map((client) => {
      const app = express();
      app.use(session({ store: new RedisStore({ client, prefix }), secret: 'secret', resave: false, saveUninitialized: false }));
      app.post('/:user', (request, response, next) => {
        request.session.user = request.params.user;
        request.session.save((error) => (error ? next(error) : response.send('saved')));
      });
      app.get('/', (request, response) => response.send(request.session.user ?? 'nobody'));
      return listen(app);
    }),
  );
  const saved = [];
  const user = async (url, cookie) => (await ask(url, { headers: { cookie } })).text;
  return async (name, number) => {
    const { cookie } = await ask(`${urls[number % 2]}/${name}`, { method: 'POST' });
    saved.push({ cookie, name });
    for (const url of urls) assert.equal(await user(url, cookie), name);
    const former = saved[Math.floor(Math.random() * saved.length)];
    assert.equal(await user(urls[number % 2], former.cookie), former.name);
  };
}

async function keyv() {
  const { Keyv } = require('keyv');
  const { default: KeyvRedis } = require('@keyv/redis');
  // Keyv's cluster client never fails over from a dead server, with Murmur or with Redis.
  const caches = servers
    .slice(0, 2)
    .map(({ url }) => quiet(new Keyv(new KeyvRedis(url, { throwOnErrors: true }), { namespace: prefix, throwOnErrors: true })));
  const saved = [];
  return async (name, number) => {
    const [writer, reader] = number % 2 ? caches : [...caches].reverse();
    await writer.set(name, { name }, MINUTE * 10);
    saved.push(name);
    assert.deepEqual(await reader.get(name), { name });
    const entries = [1, 2, 3].map((part) => ({ key: `${name}:${part}`, value: part }));
    await writer.setMany(entries);
    const keys = entries.map(({ key }) => key);
    assert.deepEqual(await reader.getMany(keys), [1, 2, 3]);
    await reader.deleteMany(keys);
    assert.deepEqual(await writer.getMany(keys), [undefined, undefined, undefined]);
    const former = saved[Math.floor(Math.random() * saved.length)];
    assert.deepEqual(await reader.get(former), { name: former });
  };
}

/** Starts Socket.IO servers that share one room, with one client each. */
async function room(adapters) {
  const { Server } = require('socket.io');
  const { io: connect } = require('socket.io-client');
  const heard = new Map();
  const members = [];
  const rooms = [];
  for (const adapter of adapters) {
    const http = createServer().listen(0, '127.0.0.1');
    await once(http, 'listening');
    const server = new Server(http, { adapter });
    server.on('connection', (socket) => {
      socket.join('room');
      socket.emit('joined');
    });
    const member = connect(`http://127.0.0.1:${http.address().port}`);
    await once(member, 'joined');
    member.onAny((name) => heard.set(name, (heard.get(name) ?? 0) + 1));
    members.push(member);
    rooms.push(server);
  }
  // Adapters do not signal when they have subscribed, so probe until messages arrive.
  const reached = new Set();
  members.forEach((member, to) => member.on('test', (from) => reached.add(`${from} ${to}`)));
  await until(
    () => `all hear each other: ${[...reached]}`,
    () => {
      rooms.forEach((server, from) => server.to('room').emit('test', from));
      return reached.size === rooms.length * members.length;
    },
  );
  return async (name, number) => {
    const server = rooms[number % rooms.length];
    const mayBeLost = disturbed || number < COLD_ROUNDS;
    const signal = AbortSignal.timeout(mayBeLost ? HEARD_WITHIN : HEARD_WITHIN_WITHOUT_FAULTS);
    const all = Promise.all(members.map((member) => once(member, name, { signal })));
    server.to('room').emit(name);
    await all;
    assert.equal(heard.get(name), members.length);
    const known = (await server.in('room').fetchSockets()).length;
    // A disconnected server is not counted until it reconnects.
    if (known !== members.length) throw new Error(`${known} known in the room`);
  };
}

// These adapters count Socket.IO servers: each node reports its local subscribers, and cluster clients sum them.
async function socketIo() {
  const { createAdapter } = require('@socket.io/redis-adapter');
  const clients = servers.map(ioredisCluster);
  return room(clients.map((client) => createAdapter(client, quiet(client.duplicate()))));
}

async function socketIoSharded() {
  const { createShardedAdapter } = require('@socket.io/redis-adapter');
  return room([
    createShardedAdapter(await nodeRedisCluster(), await nodeRedisCluster()),
    createShardedAdapter(await nodeRedisCluster(), await nodeRedisCluster()),
  ]);
}

async function main() {
  const lines = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();
  const starts = [rateLimiterFlexible, expressRateLimit, expressSession, keyv, socketIo, socketIoSharded];
  const libraries = starts.map((start) => ({ name: start.name, start, rounds: 0, failures: [] }));
  const work = async (library) => {
    const round = await library.start();
    for (let i = 0; !over; i++) {
      try {
        await round(`${prefix}${library.name}:${i}`, i);
        library.rounds++;
      } catch (error) {
        const mayFail = disturbed || library.rounds < COLD_ROUNDS;
        if (!mayFail || error instanceof assert.AssertionError) throw new Error(`${library.name}, round ${i}`, { cause: error });
        library.failures.push(error);
      }
    }
  };
  const works = Promise.all(libraries.map(work));
  const talk = async () => {
    for (;;) {
      const enough = libraries.map(({ rounds }) => Math.max(rounds, COLD_ROUNDS) + ROUNDS);
      const late = () => libraries.filter(({ rounds }, number) => rounds < enough[number]);
      await until(() => late().map(({ name, rounds, failures }) => `${name} after ${rounds} rounds: ${failures.at(-1)?.stack}`).join('\n'), () => !late().length);
      // Faults can start as soon as WORKING is printed.
      disturbed = true;
      console.log('WORKING');
      if ((await lines.next()).done) break;
    }
    over = true;
  };
  await Promise.race([works, talk()]);
  await works;
  for (const { name, rounds, failures } of libraries) console.log(`${name} passed: ${rounds} rounds, ${failures.length} failed`);
  console.log('PASSED');
  process.exit(0);
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
