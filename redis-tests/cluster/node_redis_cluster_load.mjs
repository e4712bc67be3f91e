// node-redis's client for Redis Cluster adds 0, 1, 2 ... to sets. Started by shards_test.py.

import { setTimeout as sleep } from 'node:timers/promises';
import { createCluster, ErrorReply } from '#redis';
import { count, readOptions } from './load.mjs';

// Version 5 reads the slots again only after -MOVED, so it never leaves a dead node.
const FINDS_NEW_LEADER = process.execArgv.includes('--conditions=newest');

const { port, keys, login } = readOptions();

function connect() {
  const reconnectStrategy = FINDS_NEW_LEADER && 100;
  return createCluster({
    rootNodes: [{ socket: { host: '127.0.0.1', port } }],
    defaults: {
      ...login,
      socket: { tls: true, ...login.tls, reconnectStrategy },
      disableOfflineQueue: true,
    },
    minimizeConnections: !FINDS_NEW_LEADER,
    topologyRefreshOnReconnectionAttemptStrategy: 100,
  })
    .on('error', () => {})
    .connect();
}

let client = await connect();
let next = 0;
await count(
  async () => {
    try {
      await client.sAdd(keys[next % keys.length], String(next));
      next++;
    } catch (error) {
      await sleep(200);
      if (!FINDS_NEW_LEADER) client = await connect();
      throw error;
    }
  },
  // The library leaves the commands of a lost connection to the program.
  (error) => !(error instanceof ErrorReply),
);
