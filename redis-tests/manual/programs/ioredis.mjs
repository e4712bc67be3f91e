// Increments keys with the manual's ioredis client. See ../snippets_test.py.

import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import Redis from '#ioredis';

const password = process.env.PASSWORD;
// From develop/applications.md: the block with "new Redis("

for await (const key of createInterface({ input: process.stdin })) {
  const reply = key.endsWith(':queue') ? client.blpop(key, 0) : client.incr(key);
  console.log(await reply.then(String, (error) => `error ${error}`));
}
