// Adds 0, 1, 2 ... to sets, and prints each number or its error. Arguments: library, ports, keys.

import { setTimeout as sleep } from 'node:timers/promises';
import { connectGlide, connectIoredis, connectNodeRedis } from './connect.mjs';

const [library, ports, ...keys] = process.argv.slice(2);
const connect = { ioredis: connectIoredis, 'node-redis': connectNodeRedis, glide: connectGlide };
const client = await connect[library](ports.split(','));
const add = (client.sadd ?? client.sAdd).bind(client);
for (let number = 0; ; number++) {
  try {
    await add(keys[number % keys.length], [String(number)]);
    console.log(String(number));
  } catch (error) {
    console.log(JSON.stringify(String(error)));
  }
  await sleep(50);
}
