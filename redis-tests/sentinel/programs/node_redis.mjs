// node-redis asks the nodes for the master. See README.md.

import { createSentinel } from '#redis';
import { addNumbers, key, name, password, sentinels, tls, username } from './common.mjs';

const options = { username, password, socket: tls ? { tls: true, ...tls } : {} };
const client = createSentinel({
  name,
  sentinelRootNodes: sentinels,
  sentinelClientOptions: options,
  nodeClientOptions: { ...options, name: key },
});
client.on('error', (error) => console.error(String(error)));
await client.connect();
await addNumbers((number) => client.sAdd(key, number));
