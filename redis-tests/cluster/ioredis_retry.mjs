// The retry of docs/develop/retries.md, with ioredis. Started by request_id_test.py: port, rounds.

import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';

// example: begin
const AGAIN = /TIMEOUT|TRYAGAIN|CLUSTERDOWN|NOREPLICAS|LOADING/;

async function once(send) {
  const id = randomUUID();
  const deadline = performance.now() + 60_000; // well within request-id-ttl
  while (performance.now() < deadline) {
    try {
      return await send(id);
    } catch (error) {
      const cause = error.previousErrors?.[0] ?? error;
      if (cause.name === 'ReplyError' && !AGAIN.test(cause.message)) throw error;
    }
    await sleep(50);
  }
  throw new Error('outcome unknown');
}

const deposit = (client) => once((id) => client.call('ONCE', id, 'INCRBY', 'alice', 10));

const transfer = (client) =>
  once((id) => client.multi().call('ONCE', id).decrby('alice', 10).incrby('bob', 10).exec());
// example: end

const [port, rounds] = process.argv.slice(2).map(Number);
const client = new Redis({ host: '127.0.0.1', port });
client.on('error', () => {});
for (let round = 0; round < rounds; round++) {
  const deposited = await deposit(client);
  const [, [, alice], [, bob]] = await transfer(client);
  console.log(`${deposited} ${alice} ${bob}`);
}
client.disconnect();
