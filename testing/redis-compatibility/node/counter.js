// Increments a counter with the ioredis cluster client until standard input closes. Usage: counter.js PORT
//
// Prints "counting" once started, and "PASSED" at the end if no increment was lost or applied twice.
'use strict';

const { Cluster } = require('ioredis');

async function main() {
  let open = true;
  process.stdin.on('end', () => (open = false)).resume();
  const client = new Cluster([{ host: '127.0.0.1', port: Number(process.argv[2]) }]);
  client.on('error', () => {});
  let last = await client.incr('ioredis');
  console.log('counting');
  // Each failed increment may have been applied, but at most once.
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
