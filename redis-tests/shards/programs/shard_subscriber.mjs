// ioredis prints the messages of a shard channel. Arguments: port, channel.

import { connectIoredis } from './connect.mjs';

const [port, channel] = process.argv.slice(2);
const client = await connectIoredis([port], { shardedSubscribers: true });
client.on('smessage', (_, message) => console.log(message));
await client.ssubscribe(channel);
