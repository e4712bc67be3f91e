// node-redis with its defaults prints a channel's messages, and publishes each line of its input.
// See ../outage_test.py.

import { createInterface } from 'node:readline';
import { createClient } from '#redis';

const [url, channel] = process.argv.slice(2);
const connect = () => createClient({ url }).on('error', console.error).connect();
console.log('started');
const [publisher, subscriber] = await Promise.all([connect(), connect()]);
subscriber.subscribe(channel, (message) => console.log(message));

for await (const line of createInterface(process.stdin)) {
  await publisher.publish(channel, line).catch(console.error);
}
