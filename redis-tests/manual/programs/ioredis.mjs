// Increments keys with the manual's ioredis client. See ../snippets_test.py.

import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import Redis from '#ioredis';

const password = process.env.PASSWORD;
// From develop/applications.md: the block with "new Redis("

for await (const key of createInterface({ input: process.stdin })) {
  console.log(await client.incr(key).then(String, (error) => `error ${error}`));
}
