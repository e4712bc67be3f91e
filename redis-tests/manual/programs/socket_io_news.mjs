// A Socket.IO server broadcasts each line of its input to the clients of other servers. Its own
// client prints what they broadcast. See ../outage_test.py.

import { once } from 'node:events';
import { createServer } from 'node:http';
import { createInterface } from 'node:readline';
import { createAdapter } from '@socket.io/redis-adapter';
import { Server } from 'socket.io';
import { io } from 'socket.io-client';

const [url, event, advice] = process.argv.slice(2);

async function connect() {
  if (event.endsWith('ioredis')) {
    const { default: Redis } = await import('#ioredis');
    return new Redis(url);
  }
  const { createClient } = await import('#redis');
  return createClient({ url }).on('error', console.error).connect();
}

console.log('started');
const [pubClient, subClient] = await Promise.all([connect(), connect()]);
if (advice !== 'without-advice') {
  // From develop/applications.md: the block with "pubClient.publish"
}
const http = createServer();
const server = new Server(http, { adapter: createAdapter(pubClient, subClient) });
await once(http.listen(0, 'localhost'), 'listening');
const member = io(`http://localhost:${http.address().port}`, { transports: ['websocket'] });
member.on(event, (message) => console.log(message));
await once(member, 'connect');

for await (const line of createInterface(process.stdin)) {
  // During its handshake, ioredis 5 sends a PUBLISH ahead of those that it has queued.
  if (event.endsWith('ioredis') && pubClient.status !== 'ready') {
    await new Promise((resolve) => pubClient.once('ready', resolve));
  }
  server.except(member.id).emit(event, line);
}
