// Increments keys with the manual's cluster client of ioredis. See ../hung_node_test.py.

import Redis from '#ioredis';
import { password, serve, tls, username } from './listed.mjs';

// From develop/applications.md: the block with "new Redis.Cluster("

serve((key) => client.incr(key));
