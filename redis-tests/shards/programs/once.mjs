// Sends a transfer twice with one id, as a script and then as a transaction, in the forms of
// docs/develop/retries.md. Prints a line with both replies for each. Arguments: library, port.

import { randomUUID } from 'node:crypto';
import glide from '@valkey/valkey-glide';
import { connectGlide, connectIoredis, connectNodeRedis } from './connect.mjs';

const SCRIPT = "return {redis.call('DECRBY', KEYS[1], 10), redis.call('INCRBY', KEYS[2], 10)}";
const [alice, bob] = ['{shop}:alice', '{shop}:bob'];
const words = (id) => ['ONCE', id, 'EVAL', SCRIPT, '2', alice, bob];
const transfer = (batch) => batch.decrBy(alice, 10).incrBy(bob, 10);

const [library, port] = process.argv.slice(2);
const [connect, ...forms] = {
  ioredis: [
    connectIoredis,
    (id) => client.call(...words(id)),
    (id) => client.multi().call('ONCE', id).decrby(alice, 10).incrby(bob, 10).exec(),
  ],
  'node-redis': [
    connectNodeRedis,
    (id) => client.sendCommand(alice, false, words(id)),
    (id) => transfer(client.multi().addCommand(alice, false, ['ONCE', id])).exec(),
  ],
  glide: [
    connectGlide,
    (id) => client.customCommand(words(id)),
    (id) => client.exec(transfer(new glide.ClusterBatch(true).customCommand(['ONCE', id])), true),
  ],
}[library];
const client = await connect([port]);
for (const send of forms) {
  const id = `{shop}${randomUUID()}`;
  console.log(JSON.stringify([await send(id), await send(id)].flat(2).filter(Number.isInteger)));
}
process.exit(0);
