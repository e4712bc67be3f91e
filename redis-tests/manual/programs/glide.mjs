// Increments keys with the manual's standalone client of GLIDE. See ../hung_node_test.py.

import { GlideClient, Logger } from '@valkey/valkey-glide';
import { serve } from './listed.mjs';

Logger.init('off');
// From develop/applications.md: the block with "GlideClient.createClient("

serve((key) => client.incr(key));
