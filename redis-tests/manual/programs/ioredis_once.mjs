// Runs the recipe for retries with the manual's client. See ../advice_test.py.

import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from '#ioredis';

const password = process.env.PASSWORD;
// From develop/applications.md: the block with "new Redis("
// From develop/retries.md: the block with "function once"

await deposit(client);
const [, , [, received]] = await transfer(client);
console.log(String(received));
client.disconnect();
