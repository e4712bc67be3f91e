<?php
// Increments keys with the manual's phpredis client. See ../snippets_test.py.

ini_set('display_errors', 'stderr');
$password = getenv('PASSWORD');
// From develop/applications.md: the block with "new Redis("

while ($line = fgets(STDIN)) {
    try {
        echo $client->incr(trim($line)), "\n";
    } catch (RedisException $error) {
        echo "error {$error->getMessage()}\n";
    }
}
