"""The commands that the subject has to have (docs/reference/commands.md)."""

STRINGS = (
    "append decr decrby get getdel getex getrange getset incr incrby incrbyfloat lcs mget mset"
    " msetnx psetex set setex setnx setrange strlen substr"
)
LISTS = (
    "blmove blmpop blpop brpop brpoplpush"
    " lindex linsert llen lmove lmpop lpop lpos lpush lpushx lrange lrem lset ltrim rpop rpoplpush"
    " rpush rpushx"
)
SETS = (
    "sadd scard sdiff sdiffstore sinter sintercard sinterstore sismember smembers smismember smove"
    " spop srandmember srem sscan sunion sunionstore"
)
GENERIC = (
    "del unlink exists type keys scan randomkey rename renamenx copy touch expire pexpire expireat"
    " pexpireat ttl pttl expiretime pexpiretime persist dump restore wait move sort"
    " sort_ro"
)
SORTED_SETS = (
    "bzmpop bzpopmax bzpopmin"
    " zadd zcard zcount zdiff zdiffstore zincrby zinter zintercard zinterstore zlexcount zmpop"
    " zmscore zpopmax zpopmin zrandmember zrange zrangebylex zrangebyscore zrangestore zrank zrem"
    " zremrangebylex zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore"
    " zrevrank zscan zscore zunion zunionstore"
)
HASHES = (
    "hdel hexists hget hgetall hincrby hincrbyfloat hkeys hlen hmget hmset hrandfield hscan hset"
    " hsetnx hstrlen hvals"
)
GEO = (
    "geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro"
    " geosearch geosearchstore"
)
STREAMS = (
    "xack xadd xautoclaim xclaim xdel xlen xpending xrange xread xreadgroup xrevrange xsetid xtrim"
)
BITMAPS = "bitcount bitfield bitfield_ro bitop bitpos getbit setbit"
HYPERLOGLOGS = "pfadd pfcount pfdebug pfmerge pfselftest"
CONNECTION = "auth hello ping echo select quit reset"
TRANSACTIONS = "multi exec discard watch unwatch"
SCRIPTING = "eval eval_ro evalsha evalsha_ro fcall fcall_ro"
PUBLISH = "subscribe psubscribe unsubscribe punsubscribe publish"
SERVER = (
    "swapdb flushdb flushall dbsize info time lastsave save bgsave shutdown monitor role replicaof"
    " lolwut"
)
CONTAINERS = {
    "acl": "cat deluser dryrun genpass getuser list load log save setuser users whoami",
    "object": "encoding freq idletime refcount help",
    "client": "id info list kill setname getname reply no-evict pause unpause unblock"
    " tracking trackinginfo caching getredir",
    "pubsub": "channels numsub numpat",
    "command": "count info docs list getkeys",
    "config": "get set rewrite resetstat",
    "slowlog": "get len reset",
    "latency": "history latest reset doctor",
    "memory": "usage",
    "module": "list",
    "script": "debug exists flush kill load",
    "function": "delete dump flush kill list load restore stats",
    "xgroup": "create createconsumer delconsumer destroy setid",
    "xinfo": "consumers groups stream",
}

PLAIN_COMMANDS = " ".join(
    (STRINGS, HASHES, LISTS, SETS, SORTED_SETS, GEO, BITMAPS, HYPERLOGLOGS, GENERIC, CONNECTION)
    + (STREAMS, TRANSACTIONS, SCRIPTING, PUBLISH, SERVER)
).split()
SUBCOMMANDS = [
    (container, name) for container, names in CONTAINERS.items() for name in names.split()
]
ALL_COMMANDS = PLAIN_COMMANDS + list(CONTAINERS)
