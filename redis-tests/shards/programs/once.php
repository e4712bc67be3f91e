<?php
// Like once.mjs, with phpredis. Argument: port.

const SCRIPT = "return {redis.call('DECRBY', KEYS[1], 10), redis.call('INCRBY', KEYS[2], 10)}";
[$alice, $bob] = ['{shop}:alice', '{shop}:bob'];
$client = new RedisCluster(null, ["127.0.0.1:$argv[1]"], 10, 10);
$forms = [
    fn($id) => $client->rawCommand($alice, 'ONCE', $id, 'EVAL', SCRIPT, 2, $alice, $bob),
    function ($id) use ($client, $alice, $bob) {
        $client->multi()->rawCommand($alice, 'ONCE', $id); // returns null, so it ends the chain
        return array_slice($client->decrBy($alice, 10)->incrBy($bob, 10)->exec(), 1);
    },
];
foreach ($forms as $send) {
    $id = uniqid('{shop}');
    echo json_encode([...$send($id), ...$send($id)]), "\n";
}
