<?php
// Increments keys with the manual's phpredis client, and creates a new one after each exception.
// See ../hung_node_test.py.

ini_set('display_errors', 'stderr');
$password = getenv('PASSWORD');
$client = null;
while ($line = fgets(STDIN)) {
    try {
        if (!$client) {
            // From develop/applications.md: the block with "new Redis("
        }
        echo $client->incr(trim($line)), "\n";
    } catch (RedisException $error) {
        $client = null;
        echo "error {$error->getMessage()}\n";
    }
}
