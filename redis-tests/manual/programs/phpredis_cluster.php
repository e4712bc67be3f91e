<?php
// Increments keys with the manual's cluster client of phpredis. See ../hung_node_test.py.

ini_set('display_errors', 'stderr');
// From develop/applications.md: the block with "new RedisCluster("

$auth = $tls = null;
if (file_exists('ca.crt')) {
    $auth = ['shop', getenv('PASSWORD')];
    $tls = ['cafile' => 'ca.crt', 'local_cert' => 'client.crt', 'local_pk' => 'client.key'];
}
$client = null;
while ($line = fgets(STDIN)) {
    try {
        $client ??= connect($auth, $tls);
        echo $client->incr(trim($line)), "\n";
    } catch (RedisException | RedisClusterException $error) {
        $client = null;
        echo "error {$error->getMessage()}\n";
    }
}
