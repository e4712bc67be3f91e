// Runs the manual's recipe for ioredis. Started by request_id_test.py: port, rounds.

import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from '#ioredis';

// From develop/retries.md: the block with "function once("

const [port, rounds] = process.argv.slice(2).map(Number);
const client = new Redis({ host: '127.0.0.1', port, maxRetriesPerRequest: 0 });
client.on('error', () => {});
for (let round = 0; round < rounds; round++) {
  const deposited = await deposit(client);
  const [, [, alice], [, bob]] = await transfer(client);
  console.log(`${deposited} ${alice} ${bob}`);
}
client.disconnect();
