// Runs one job of BullMQ, and prints its result. See ../advice_test.py.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Queue, Worker } from '#bullmq';
import Redis from '#ioredis';

const password = process.env.PASSWORD;
// From develop/applications.md: the block with "new Redis("

const connection = client.duplicate({
  commandTimeout: undefined, socketTimeout: undefined, maxRetriesPerRequest: null,
});
const queue = new Queue('jobs', { connection: client, prefix: 'shop' });
await queue.add('double', 5);
const worker = new Worker('jobs', async (job) => 2 * job.data, { connection, prefix: 'shop' });
const [, result] = await once(worker, 'completed');
assert.ok(Array.isArray(await queue.getWorkers()));
console.log(String(result));
process.exit();
