<?php
// Adds numbers to sets, and prints each number or its error. Arguments: ports, keys.

$seeds = array_map(fn($port) => "127.0.0.1:$port", explode(',', $argv[1]));
$keys = array_slice($argv, 2);
$client = new RedisCluster(null, $seeds, 10, 10);
// A restarted program uses no number again.
for ($number = hrtime(true); ; $number++) {
    try {
        $added = $client->sAdd($keys[$number % count($keys)], $number);
        echo $added === false ? json_encode($client->getLastError()) : $number, "\n";
    } catch (Exception $error) {
        echo json_encode($error->getMessage()), "\n";
    }
    usleep(50000);
}
