// Increments each key in a job of BullMQ, with the manual's Sentinel clients.
// See ../hung_node_test.py.

import { Queue, Worker } from '#bullmq';
import Redis from '#ioredis';
import { password, serve, tls, username } from './listed.mjs';

// From develop/sentinel.md: the block with "new Redis("
// From develop/sentinel.md: the block with "client.duplicate("

const name = `jobs-${process.pid}`;
const waiting = new Map();
const queue = new Queue(name, { connection: client, prefix: 'shop' }).on('error', console.error);
const work = async ({ data }) => waiting.get(data.number)(await connection.incr(data.key));
new Worker(name, work, { connection, prefix: 'shop' }).on('error', console.error);
serve((key) => new Promise((resolve, reject) => {
  const number = waiting.size;
  waiting.set(number, resolve);
  queue.add('increment', { key, number }).catch(reject);
}));
