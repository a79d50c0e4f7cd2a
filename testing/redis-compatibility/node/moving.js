// The Node.js libraries of MovingLibraries. Usage: moving.js PORT VISIT
'use strict';
const assert = require('node:assert/strict');
const { default: KeyvRedis } = require('@keyv/redis');
// This package exports itself only to import(), which ignores NODE_PATH.
const { RedisStore: SessionStore } = require(`${process.env.NODE_PATH}/connect-redis/dist/connect-redis.js`);
const Redis = require('ioredis');
const { Keyv } = require('keyv');
const { RedisStore: HitStore } = require('rate-limit-redis');
const { RateLimiterRedis } = require('rate-limiter-flexible');
const { createClient } = require('redis');

async function main(url, visit) {
  const limiter = new RateLimiterRedis({ storeClient: new Redis(url), points: 10, duration: 3600 });
  assert.equal((await limiter.consume('ada')).consumedPoints, visit + 1);

  const client = await createClient({ url }).connect();
  const hits = new HitStore({ sendCommand: (...args) => client.sendCommand(args) });
  await hits.init({ windowMs: 3_600_000 });
  assert.equal((await hits.increment('ada')).totalHits, visit + 1);

  for (const store of [new SessionStore({ client }), new Keyv(new KeyvRedis(url))]) {
    assert.equal((await store.get('ada'))?.visits ?? 0, visit);
    await store.set('ada', { visits: visit + 1 });
  }
  console.log('PASSED');
  process.exit(0);
}

main(`redis://127.0.0.1:${process.argv[2]}`, Number(process.argv[3]));
