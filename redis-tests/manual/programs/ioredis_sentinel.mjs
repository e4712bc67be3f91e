// Increments keys with the manual's Sentinel client of ioredis. See ../hung_node_test.py.

import Redis from '#ioredis';
import { password, serve, tls, username } from './listed.mjs';

// From develop/sentinel.md: the block with "new Redis("

serve((key) => client.incr(key));
