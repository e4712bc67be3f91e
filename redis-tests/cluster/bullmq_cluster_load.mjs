// BullMQ has a queue in the slot of each key, whose worker adds the jobs 0, 1, 2 ... to that set.
// Started by shards_test.py.

import { Queue, Worker } from '#bullmq';
import Redis from '#ioredis';
import { count, readOptions } from './load.mjs';

const { port, keys, login } = readOptions();
// Nodes die in this test, but no error may come from a move.
function checkError(error) {
  if (!/MOVED|CROSSSLOT|Slots are moving/.test(error.message)) return;
  console.error(error);
  process.exit(1);
}
const connection = new Redis.Cluster([{ host: '127.0.0.1', port }], {
  maxRedirections: 500,
  redisOptions: { ...login, maxRetriesPerRequest: null },
}).on('error', checkError);
const waiting = new Map();
const queues = keys.map((key) => {
  const options = { connection, prefix: key };
  async function work(job) {
    await connection.sadd(key, job.data.number);
    waiting.get(job.data.number)();
  }
  // A job whose reply is lost with its node runs once it counts as stalled.
  const recovery = { lockDuration: 2000, stalledInterval: 1000, maxStalledCount: 10, drainDelay: 1 };
  new Worker('jobs', work, { ...options, ...recovery }).on('error', checkError);
  return new Queue('jobs', options).on('error', checkError);
});
let number = 0;
await count(async () => {
  const done = new Promise((resolve) => waiting.set(number, resolve));
  await queues[number % queues.length].add('add', { number }, { jobId: `job-${number}` });
  await done;
  number++;
});
