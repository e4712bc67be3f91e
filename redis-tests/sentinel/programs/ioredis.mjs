// ioredis asks the nodes for the master. See README.md.

import Redis from '#ioredis';
import { addNumbers, key, name, password, sentinels, tls, username } from './common.mjs';

const client = new Redis({
  sentinels,
  name,
  connectionName: key,
  failoverDetector: !process.argv.includes('--no-failover-detector'), // listens to +switch-master
  username,
  password,
  sentinelUsername: username,
  sentinelPassword: password,
  tls,
  sentinelTLS: tls,
  enableTLSForSentinelMode: Boolean(tls),
});
client.on('error', (error) => console.error(String(error)));
await addNumbers((number) => client.sadd(key, number));
