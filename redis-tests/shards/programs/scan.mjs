// GLIDE begins cluster scans, prints "begun", and waits for input. Then it finishes them, and prints
// their numbers of different keys. Arguments: port, and for each scan the keys before its pause.

import { once } from 'node:events';
import glide from '@valkey/valkey-glide';
import { connectGlide } from './connect.mjs';

const [port, ...pauses] = process.argv.slice(2);
const client = await connectGlide([port]);

async function advance(scan, wanted) {
  while (scan.keys.size < wanted && !scan.cursor.isFinished()) {
    const [cursor, keys] = await client.scan(scan.cursor, { count: 100 });
    scan.cursor = cursor;
    for (const key of keys) scan.keys.add(key);
  }
}

const scans = pauses.map((pause) => ({ pause, cursor: new glide.ClusterScanCursor(), keys: new Set() }));
for (const scan of scans) await advance(scan, Number(scan.pause));
console.log('begun');
await once(process.stdin, 'data');
for (const scan of scans) await advance(scan, Infinity);
console.log(scans.map((scan) => scan.keys.size).join(' '));
