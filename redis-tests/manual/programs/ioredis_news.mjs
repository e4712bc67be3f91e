// ioredis with its defaults prints a channel's messages, and publishes each line of its input.
// See ../outage_test.py.

import { createInterface } from 'node:readline';
import Redis from '#ioredis';

const [url, channel] = process.argv.slice(2);
const publisher = new Redis(url);
const subscriber = new Redis(url);
subscriber.on('message', (_, message) => console.log(message));
subscriber.subscribe(channel);
console.log('started');

for await (const line of createInterface(process.stdin)) {
  await publisher.publish(channel, line).catch(console.error);
}
