#include "tests/simulation/regions/random_load.h"

#include <algorithm>
#include <array>
#include <utility>

namespace kvorum::simulation {

namespace {

// Keys: $s string, $n number, $h hash, $e set, $z sorted set, $l list, $k any of these; $p a
// HyperLogLog, whose bytes no command touches. Others: see fill_in().
constexpr std::string_view kSharedPatterns[] = {"SET $s $v",
                                                "SET $n $i",
                                                "SET $s $v PX $t",
                                                "SET $n $i PX $t",
                                                "SET $s $v KEEPTTL",
                                                "SET $n $i KEEPTTL",
                                                "SET $s $v NX",
                                                "SET $s $v XX GET",
                                                "MSET $s $v $n $i",
                                                "GETDEL $s",
                                                "GETEX $s PX $t",
                                                "GETEX $s PERSIST",
                                                "GETEX $s PXAT 1",
                                                "HGETDEL $h FIELDS 2 $m $M",
                                                "GETSET $s $v",
                                                "APPEND $s $v",
                                                "APPEND $n 1",
                                                "SETBIT $s $b 1",
                                                "SETBIT $s $b 0",
                                                "BITOP XOR $s $s $n",
                                                "INCR $n",
                                                "INCRBY $n $i",
                                                "DECRBY $n $i",
                                                "INCRBY $n $I",
                                                "DEL $k",
                                                "UNLINK $k $k",
                                                "PEXPIRE $k $t",
                                                "PEXPIRE $k $t GT",
                                                "PEXPIRE $k -1",
                                                "PERSIST $k",
                                                "RENAME $k $k",
                                                "RENAMENX $k $k",
                                                "COPY $k $k REPLACE",
                                                "COPY $k $k DB $d REPLACE",
                                                "MOVE $k $d",
                                                "HSET $h $m $v",
                                                "HSET $h $m $i $m $v $M $v",
                                                "HSETNX $h $m $v",
                                                "HDEL $h $m $M",
                                                "HINCRBY $h $m $i",
                                                "HINCRBY $h $m $I",
                                                "SADD $e $m",
                                                "SADD $e $m $M $v",
                                                "SREM $e $m $M",
                                                "SPOP $e",
                                                "SMOVE $e $e $m",
                                                "SUNIONSTORE $e $e $e",
                                                "SINTERSTORE $e $e $e",
                                                "ZADD $z $f $m",
                                                "ZADD $z $f $M $f $v",
                                                "ZADD $z GT $f $m",
                                                "ZADD $z INCR $f $m",
                                                "ZINCRBY $z $f $m",
                                                "ZREM $z $m $M",
                                                "ZPOPMIN $z",
                                                "ZREMRANGEBYRANK $z 0 1",
                                                "ZUNIONSTORE $z 2 $z $z",
                                                "GEOADD $z 13.4 52.5 $m",
                                                "LPUSH $l $m $v",
                                                "RPUSH $l $v $m",
                                                "RPUSH $l $m",
                                                "LPUSHX $l $m",
                                                "LPOP $l",
                                                "RPOP $l 2",
                                                "LREM $l 1 $m",
                                                "LREM $l -2 $m",
                                                "LREM $l 0 $m",
                                                "LTRIM $l 1 -2",
                                                "LMOVE $l $l LEFT RIGHT",
                                                "BLPOP $l 0.05",
                                                "SORT $l ALPHA LIMIT 0 9 STORE $l",
                                                "PFADD $p $m $M",
                                                "PFMERGE $p $p",
                                                "PFCOUNT $p",
                                                "DEL $p",
                                                "PEXPIRE $p $t",
                                                "SET $p $m",
                                                "SADD $p $m",
                                                "GET $s",
                                                "HGETALL $h",
                                                "LRANGE $l 0 3",
                                                "EXISTS $k $k",
                                                "DBSIZE"};
// A shared database refuses these.
constexpr std::string_view kHomePatterns[] = {"XADD stream MAXLEN 5 * f $v",
                                              "XGROUP CREATE stream group 0 MKSTREAM",
                                              "XREADGROUP GROUP group $m COUNT 2 STREAMS stream >",
                                              "HSET expiring $m $v",
                                              "HSETEX expiring PX $t FIELDS 1 $m $v",
                                              "HPEXPIRE expiring $t FIELDS 1 $m",
                                              "SETRANGE $s 3 $m",
                                              "INCRBYFLOAT $n 0.5",
                                              "LSET $l 0 $v",
                                              "LINSERT $l BEFORE $m $v",
                                              "SWAPDB 3 4"};

constexpr char kTwoCallsScript[] =
    "local n = tonumber(ARGV[1]) redis.pcall(unpack(ARGV, 2, n + 1)) "
    "return redis.pcall(unpack(ARGV, n + 2))";
constexpr std::array kLoadDatabases = {0, 0, 0, 0, 1, 3, 4, kLaterSharedDatabase};
constexpr std::string_view kKeyKinds = "snhezl";

}  // namespace

RandomLoad::RandomLoad(Federation& federation, std::function<Aim()> draw_aim)
    : federation_(federation),
      world_(federation.world()),
      plan_(federation.plan()),
      draw_aim_(std::move(draw_aim)),
      random_(world_.random.next()),
      huge_values_(plan_.huge_values) {
  const uint64_t one_in = random_.pick(std::array<uint64_t, 4>{1, 2, 2, 6});
  for (const std::string_view pattern : kSharedPatterns) {
    if (patterns_.empty() || random_.one_in(one_in)) patterns_.push_back(pattern);
  }
  federation_.count("value above 1 MiB", 0);
  if (!draw_aim_) federation_.count("foreign write refused", 0);
}

void RandomLoad::start() {
  for (int i = 0; i < plan_.world.clients; ++i) act(clients_.emplace_back(world_));
}

void RandomLoad::connect(Client& client) {
  if (draw_aim_) {
    const Aim aim = draw_aim_();
    client.tag = aim.tag;
    return client.line.open(aim.site->any_node(random_).id());
  }
  do {
    client.site = &federation_.site(random_.below(plan_.sites.size()));
  } while (!client.site->started());
  client.line.open(client.site->any_node(random_).id());
  select(client);
}

// Mostly a database that the region may write.
void RandomLoad::select(Client& client) {
  const storage::RegionTable& table = client.site->log().table();
  for (int attempt = 0; attempt < 4; ++attempt) {
    client.database = random_.pick(kLoadDatabases);
    const storage::RegionId home = table.homes[static_cast<size_t>(client.database)];
    if (home == table.self || home == storage::kNoRegion) break;
  }
  // Should it fail, streams would get into a database that is about to be shared.
  client.line.ask({"SELECT", std::to_string(client.database)}, [&client](const resp::Reply* reply) {
    if (fate_of(reply) != Fate::kDone) client.line.close();
  });
}

void RandomLoad::act(Client& client) {
  if (stopped_) return;
  if (!client.line.is_open() || random_.one_in(draw_aim_ ? 3 : 25)) {
    connect(client);
  } else if (!draw_aim_ && random_.one_in(5)) {
    select(client);
  }
  const std::vector<Words> batch = draw_batch(client);
  commands_ += batch.size();
  ++waiting_;
  for (const Words& words : batch) {
    client.line.ask(words, [this, &client, last = &words == &batch.back()](const auto* reply) {
      judge(reply);
      if (!last) return;
      --waiting_;
      world_.queue.after(1 + random_.around(plan_.world.think_us),
                         [this, &client] { act(client); });
    });
  }
}

std::vector<Words> RandomLoad::draw_batch(const Client& client) {
  std::vector<Words> batch(1 + random_.below(4));
  for (Words& words : batch) words = draw_command(client);
  const uint64_t dice = random_.below(10);
  if (dice == 0) {
    batch.insert(batch.begin(), {"MULTI"});
    batch.push_back({"EXEC"});
  } else if (dice == 1) {
    const Words second = draw_command(client);
    Words& first = batch.front();
    first.insert(first.begin(), {"EVAL", kTwoCallsScript, "0", std::to_string(first.size())});
    first.insert(first.end(), second.begin(), second.end());
  } else if (dice == 2) {
    batch.front().insert(batch.front().begin(), {"ONCE", base::concat("load-", ++request_ids_)});
  }
  return batch;
}

Words RandomLoad::draw_command_with_tag(const std::string& tag) {
  Words words = words_of(random_.one_in(4) ? random_.pick(kHomePatterns) : random_.pick(patterns_));
  for (std::string& word : words) {
    const bool varies = word.front() == '$';
    const bool is_key =
        varies ? word.find_first_of("snhezlkp") == 1 : word == "stream" || word == "expiring";
    word = (is_key ? tag : "") + (varies ? fill_in(word[1]) : word);
  }
  return words;
}

Words RandomLoad::draw_command(const Client& client) {
  if (draw_aim_) return draw_command_with_tag(client.tag);
  const RegionChecker& log = client.site->log();
  const bool stays_home =
      plan_.layout != Layout::kLeaderless && std::find(kHomeDatabases.begin(), kHomeDatabases.end(),
                                                       client.database) != kHomeDatabases.end();
  const bool shared = log.member() && log.table().is_shared(client.database);
  if (random_.one_in(client.database == 0 ? 300 : 60)) return {"FLUSHDB"};
  const bool of_homes = stays_home ? random_.one_in(3) : shared && random_.one_in(40);
  Words words = words_of(of_homes ? random_.pick(kHomePatterns) : random_.pick(patterns_));
  for (std::string& word : words) {
    if (word.front() == '$') word = fill_in(word[1]);
  }
  return words;
}

std::string RandomLoad::fill_in(char placeholder) {
  switch (placeholder) {
    case 'v':
      return draw_value();
    case 'm':  // elements that meet
      return base::concat("m", random_.below(3));
    case 'M':
      return base::concat("m", random_.below(40));
    case 'i':
      return std::to_string(random_.between(-9, 99));
    case 'I':  // two of them overflow
      return random_.one_in(2) ? "5000000000000000000" : "-5000000000000000000";
    case 'f':  // their sum depends on the order
      return random_.pick(std::array{"1", "2", "-3", "0.1", "0.7", "1e17", "inf", "-inf"});
    case 't':
      return std::to_string(random_.one_in(4) ? 100'000'000 : random_.between(1, 1500));
    case 'b':
      return std::to_string(random_.one_in(20) ? random_.below(50'000) : random_.below(20));
    case 'd':
      return std::to_string(random_.pick(kLoadDatabases));
    default:
      break;
  }
  const bool clashes = plan_.clash_one_in != 0 && random_.one_in(plan_.clash_one_in);
  if (placeholder == 'k' || (placeholder != 'p' && clashes)) placeholder = random_.pick(kKeyKinds);
  return placeholder + std::to_string(random_.below(static_cast<uint64_t>(plan_.world.key_groups)));
}

std::string RandomLoad::draw_value() {
  std::string value = base::concat("v", random_.below(random_.one_in(2) ? 3 : 1000));
  if (huge_values_ > 0 && random_.one_in(100)) {
    --huge_values_;
    federation_.count("value above 1 MiB");
    value.append((1 << 20) + random_.below(100'000), 'x');
  } else if (random_.one_in(4)) {
    value.append(random_.below(plan_.world.value_bytes + 1), 'x');
  }
  return value;
}

// Most errors are possible. These would mean that a pattern tests nothing.
void RandomLoad::judge(const resp::Reply* reply) {
  if (reply == nullptr || reply->type != resp::Reply::Type::kError) return;
  if (reply->text.starts_with("READONLY ")) federation_.count("foreign write refused");
  for (const char* mistake : {"ERR syntax", "ERR wrong number", "ERR unknown"}) {
    if (reply->text.starts_with(mistake)) world_.fail("a random command gets ", reply->text);
  }
}

}  // namespace kvorum::simulation
