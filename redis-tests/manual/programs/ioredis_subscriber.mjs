// Prints `ready` at each login of the manual's subscriber, and each message. See ../advice_test.py.

import { readFileSync } from 'node:fs';
import Redis from '#ioredis';

const password = process.env.PASSWORD;
// From develop/applications.md: the block with "new Redis("
// From develop/applications.md: the block with "client.duplicate"

subscriber.on('ready', () => console.log('ready'));
subscriber.on('message', (channel, message) => console.log(message));
await subscriber.subscribe('news');
