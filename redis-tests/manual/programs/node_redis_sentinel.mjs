// Increments keys with the manual's Sentinel client of node-redis. See ../hung_node_test.py.

import { createSentinel } from '#redis';
import { password, serve, tls, username } from './listed.mjs';

// From develop/sentinel.md: the block with "createSentinel("

serve((key) => client.incr(key));
