// The cluster client of ioredis, which increases a counter that is its own until its standard input ends: counter.js PORT
//
// It says "counting" once it has begun, and "PASSED" in the end unless an increment was done twice or lost.
'use strict';

const { Cluster } = require('ioredis');

async function main() {
  let open = true;
  process.stdin.on('end', () => (open = false)).resume();
  const client = new Cluster([{ host: '127.0.0.1', port: Number(process.argv[2]) }]);
  client.on('error', () => {});
  let last = await client.incr('ioredis');
  console.log('counting');
  // What failed may have been done, once.
  let unclear = 0;
  while (open || unclear > 0) {
    const now = await client.incr('ioredis').catch(() => null);
    if (now === null) {
      unclear++;
    } else if (now <= last || now > last + 1 + unclear) {
      console.log(`${last} was followed by ${now} after ${unclear} errors`);
      process.exit(1);
    } else {
      last = now;
      unclear = 0;
    }
  }
  console.log('PASSED');
  process.exit(0);
}

main();
