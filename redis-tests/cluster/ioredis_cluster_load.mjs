// ioredis's client for Redis Cluster adds 0, 1, 2 ... to sets. Started by redis_cluster_test.py.

import Redis from '#ioredis';
import { count, readOptions } from './load.mjs';

const { port, keys, login } = readOptions();
const client = new Redis.Cluster([{ host: '127.0.0.1', port }], {
  scaleReads: 'all',
  maxRedirections: 500,
  redisOptions: login,
});
client.on('error', () => {});
let next = 0;
await count(async () => {
  const key = keys[next % keys.length];
  await client.sadd(key, next);
  if (!(await client.sismember(key, next))) throw new Error(`${next} was added and is not there`);
  next++;
});
