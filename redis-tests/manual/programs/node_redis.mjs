// Increments keys with the manual's node-redis client. See ../snippets_test.py.

import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { createClient } from '#redis';

const password = process.env.PASSWORD;
// From develop/applications.md: the block with "await createClient("

for await (const key of createInterface({ input: process.stdin })) {
  console.log(await client.incr(key).then(String, (error) => `error ${error}`));
}
