// What commands, expiry and eviction do in shared and foreign databases. In place of the part that
// talks to other regions stands one that only applies changes and lists them.
#include <cstdlib>
#include <sstream>
#include <utility>

#include "base/check.h"
#include "base/random_numbers.h"
#include "server/engine/keys/eviction.h"
#include "server/regions/writes/shared_effects.h"
#include "storage/regions/content_digest.h"
#include "storage/regions/region_record.h"
#include "storage/regions/resolve.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using storage::ChangeKind;

class ListingRegions final : public RegionInterface {
 public:
  explicit ListingRegions(Node& node) : node_(node) {}

  bool change(const storage::Effect& effect) override {
    KeyAccess& keys = node_.keys();
    const bool carries = effect.kind == storage::EffectKind::kMove ||
                         effect.kind == storage::EffectKind::kCopy ||
                         effect.kind == storage::EffectKind::kSwapDatabases;
    if (effect.database != storage::kAllDatabases && !keys.regions().is_shared(effect.database) &&
        !(carries && keys.regions().is_shared(effect.other_database))) {
      return keys.changes().apply_here(effect);
    }
    const std::string_view error =
        share_effect(effect, keys.keyspace(), keys.regions(), keys.room_in_record(),
                     {[this](const storage::SharedChange& each) { change_shared(each); },
                      [&keys](const storage::Effect& each) { keys.changes().apply_here(each); }});
    if (!error.empty()) keys.refuse(error);
    return false;
  }
  bool change_shared(storage::SharedChange change) override {
    KeyChanges& changes = node_.keys().changes();
    const storage::Entry* entry =
        changes.keyspace().find(change.effect.database, change.effect.key);
    change.seen_expiry_ms = entry == nullptr ? 0 : entry->expiry_ms();
    storage::append_item(change, items.emplace_back());
    EXPECT_TRUE(storage::is_valid(change));
    EXPECT_TRUE(storage::resolve(
        change, node_.clock().now_ms(), entry, changes.keyspace().hash_seed(),
        [&changes](const storage::Effect& effect) { changes.apply_here(effect); }));
    return false;
  }

  Placement place(Session&, const Command&, resp::Arguments) override { return {}; }
  Refusal refusal(const Session&, const Command&, resp::Arguments) override { return {}; }
  void extend_gate(const Session&, bool, std::optional<Gate>&) override {}
  std::span<const storage::Lsn> confirmed() const override { return {}; }
  void record_ends(bool) override {}

  std::vector<std::string> items;

 private:
  Node& node_;
};

// A node whose databases 0 and 1 are shared, or one without regions.
class SharingNode : public NodeFixture {
 public:
  explicit SharingNode(bool in_regions = true) {
    if (!in_regions) return;
    NodeParts parts = whole_node();
    parts.make_regions = [](Node& owner) -> std::unique_ptr<RegionInterface> {
      return std::make_unique<ListingRegions>(owner);
    };
    node.reset();
    host.drop_jobs();
    node = std::make_unique<Node>(options, host, parts);
    CHECK(node->start().ok());
    while (!node->loaded()) CHECK(pump());
    settle();
    status() = {.active = true, .shared = 0b11};
  }
  void TestBody() override {}

  RegionStatus& status() { return node->region_status(); }
  std::vector<std::string>& items() { return static_cast<ListingRegions&>(node->regions()).items; }
  std::string say(const std::string& line) {
    std::istringstream text(line);
    std::vector<std::string> words;
    for (std::string word; text >> word;) words.push_back(word);
    return run(words);
  }
  // The kinds of the changes that the command logs.
  std::vector<ChangeKind> kinds_of(const std::string& line) {
    items().clear();
    say(line);
    std::vector<ChangeKind> kinds;
    for (const std::string& item : items()) kinds.push_back(static_cast<ChangeKind>(item.front()));
    return kinds;
  }

  using NodeFixture::advance_ms, NodeFixture::connect, NodeFixture::node, NodeFixture::run,
      NodeFixture::set_option, NodeFixture::take;
};

using SharedCommands = SharingNode;
using testing::HasSubstr;

// K: a key; M: a member; N: a small number; H: the key of a HyperLogLog; E: an end of a list.
constexpr std::string_view kSharedCommandForms[] = {"SET K N",
                                                    "SET K M PX 30",
                                                    "SET K N KEEPTTL GET",
                                                    "MSETEX 2 K M K N KEEPTTL",
                                                    "SETNX K N",
                                                    "GETDEL K",
                                                    "GETEX K PERSIST",
                                                    "GETEX K PX 50",
                                                    "DEL K K",
                                                    "DELEX K IFEQ N",
                                                    "INCRBY K N",
                                                    "DECR K",
                                                    "APPEND K N",
                                                    "INCREX K BYINT N UBOUND 4 SATURATE PX 40",
                                                    "INCREX K PERSIST",
                                                    "SETBIT K 9 1",
                                                    "SETBIT K 7 0",
                                                    "BITOP AND K K K",
                                                    "PEXPIRE K 25",
                                                    "PEXPIRE K N",
                                                    "PERSIST K",
                                                    "RENAME K K",
                                                    "COPY K K REPLACE",
                                                    "MOVE K 1",
                                                    "MOVE K 0",
                                                    "MOVE K 2",
                                                    "SELECT 0",
                                                    "SELECT 1",
                                                    "HSET K M N M M",
                                                    "HSETNX K M N",
                                                    "HDEL K M M",
                                                    "HINCRBY K M N",
                                                    "HGETDEL K FIELDS 1 M",
                                                    "HSETEX K KEEPTTL FIELDS 1 M N",
                                                    "HGETEX K PERSIST FIELDS 1 M",
                                                    "SADD K M M M",
                                                    "SREM K M M",
                                                    "SMOVE K K M",
                                                    "SINTERSTORE K K K",
                                                    "SUNIONSTORE K K K",
                                                    "ZADD K N M N M",
                                                    "ZADD K GT CH N M",
                                                    "ZADD K XX INCR N M",
                                                    "ZINCRBY K N M",
                                                    "ZINCRBY K -0 M",
                                                    "ZREM K M M",
                                                    "ZPOPMIN K",
                                                    "ZREMRANGEBYRANK K N N",
                                                    "ZRANGESTORE K K 0 N",
                                                    "GEOADD K N N M",
                                                    "LPUSH K M M M",
                                                    "RPUSH K M M M M",
                                                    "RPUSHX K M",
                                                    "LPOP K",
                                                    "RPOP K 2",
                                                    "LMOVE K K E E",
                                                    "LMPOP 2 K K E COUNT 2",
                                                    "LREM K N M",
                                                    "LTRIM K N N",
                                                    "LTRIM K 1 -2",
                                                    "SORT K ALPHA STORE K",
                                                    "PFADD H M N",
                                                    "PFADD H",
                                                    "PFMERGE H H",
                                                    "PFCOUNT H",
                                                    "DEL H"};

std::string fill_in_form(std::string_view form, base::RandomNumbers& random) {
  std::istringstream words{std::string(form)};
  std::string line;
  for (std::string word; words >> word; line += word + " ") {
    if (word == "K" || word == "M" || word == "H") word += std::to_string(random.below(4));
    if (word == "N") word = std::to_string(static_cast<int>(random.below(7)) - 3);
    if (word == "E") word = random.below(2) == 0 ? "LEFT" : "RIGHT";
  }
  return line;
}

// Of the keys that are not due. The bytes of HyperLogLogs differ with the count that they keep.
uint64_t digest_of_shared(const storage::Keyspace& keyspace, int64_t now_ms, bool sketches) {
  uint64_t sum = 0;
  for (const int database : {0, 1}) {
    keyspace.for_each(database, [&](const storage::Entry& entry) {
      if (entry.expires_by(now_ms) || (!sketches && entry.key().starts_with('H'))) return;
      sum += storage::content_digest(entry) * (database == 0 ? 1 : 3);
    });
  }
  return sum;
}

void replay_shared_items(const std::vector<std::string>& items, int64_t now_ms,
                         storage::Keyspace& keyspace) {
  for (std::string_view bytes : items) {
    storage::Item item;
    ASSERT_TRUE(storage::take_item(bytes, item));
    const storage::Effect& named = item.change.effect;
    storage::resolve(item.change, now_ms, keyspace.find(named.database, named.key),
                     keyspace.hash_seed(), [&keyspace](const storage::Effect& effect) {
                       storage::Inverse inverse;
                       keyspace.apply(effect, {}, inverse);
                     });
  }
}

TEST_F(SharedCommands, AnswerAndAnnounceAsWithoutRegionsAndOtherRegionsGetTheSameKeys) {
  SharingNode plain(/*in_regions=*/false);
  Session& listener = connect();
  Session& plain_listener = plain.connect();
  set_option("notify-keyspace-events", "Eg$lshznoc");
  plain.set_option("notify-keyspace-events", "Eg$lshznoc");
  ASSERT_EQ(run(listener, {"PSUBSCRIBE", "*"}), plain.run(plain_listener, {"PSUBSCRIBE", "*"}));
  storage::Keyspace elsewhere(77);
  base::RandomNumbers random(1);
  size_t event_bytes = 0;
  for (int i = 0; i < 1500; ++i) {
    const std::string line =
        i % 40 == 39
            ? (i % 80 == 39 ? "FLUSHALL" : "FLUSHDB")
            : fill_in_form(kSharedCommandForms[random.below(std::size(kSharedCommandForms))],
                           random);
    ASSERT_EQ(say(line), plain.say(line)) << line;
    const std::string events = take(listener);
    ASSERT_EQ(events, plain.take(plain_listener)) << line;
    event_bytes += events.size();
    const int64_t now_ms = node->clock().now_ms();
    replay_shared_items(std::exchange(items(), {}), now_ms, elsewhere);
    ASSERT_EQ(digest_of_shared(node->keyspace(), now_ms, false),
              digest_of_shared(plain.node->keyspace(), now_ms, false))
        << line;
    ASSERT_EQ(digest_of_shared(node->keyspace(), now_ms, true),
              digest_of_shared(elsewhere, now_ms, true))
        << line;
    advance_ms(3);
    plain.advance_ms(3);
  }
  EXPECT_GT(event_bytes, 20'000u);
}

TEST_F(SharedCommands, LogWhatTheyMeanEvenIfNothingChangesHere) {
  using enum ChangeKind;
  for (const char* line : {"SET n 1", "SADD s a b", "SADD t a", "ZADD z 1 a", "HSET h f 1",
                           "RPUSH l a b c d e f", "PFADD p a"})
    say(line);
  const std::pair<std::string, std::vector<ChangeKind>> cases[] = {
      {"INCR n", {kAdd}},
      {"INCREX n PERSIST", {kAdd, kExpiry}},
      {"HINCRBY h f 2", {kAdd}},
      {"ZINCRBY z 0 a", {kAdd}},
      {"ZADD z NX INCR 1 a", {}},
      {"SET n 2 KEEPTTL", {kKeepExpiry}},
      {"APPEND n 1", {kAppend}},
      {"SETBIT n 0 0", {kBit}},
      {"PFADD p a", {kRaise}},
      {"PFCOUNT p", {}},
      {"PFMERGE p", {kRaise}},
      {"DEL x y", {kOverwrite, kOverwrite}},
      {"SADD s a", {kElements}},
      {"SREM x a", {kElements}},
      {"HDEL h x", {kElements}},
      {"ZREM z x", {kElements}},
      {"ZADD z 1 a", {kElements}},
      {"ZADD z XX 1 a", {}},
      {"PERSIST n", {kExpiry}},
      {"PERSIST x", {kExpiry}},
      {"SMOVE s t a", {kElements, kElements}},
      {"SINTERSTORE x y", {kOverwrite}},
      {"BITOP OR x y", {kOverwrite}},
      {"BITOP OR n n", {kOverwrite}},
      {"LMOVE l l LEFT RIGHT", {kPushRight, kRemoveLeft}},
      {"LREM l -1 c", {kRemoveRight}},
      {"LTRIM l 1 -2", {kRemoveRight, kRemoveLeft}},
      {"LPOP x", {}},
      {"RENAME l m", {kOverwrite, kOverwrite}},
      {"MOVE m 2", {kOverwrite}}};
  for (const auto& [line, kinds] : cases) EXPECT_EQ(kinds_of(line), kinds) << line;
}

// Another region may have acknowledged a value that has not arrived yet.
TEST_F(SharedCommands, AReadThatAnswersNilChangesNothing) {
  say("HSET h present 1 other 2");
  for (const char* line :
       {"GETDEL x", "GETEX x PXAT 1", "GETEX x EX 10", "GETEX x PERSIST", "HGETDEL x FIELDS 1 f",
        "HGETDEL h FIELDS 1 f", "HGETEX h PXAT 1 FIELDS 1 f"}) {
    EXPECT_THAT(kinds_of(line), testing::IsEmpty()) << line;
  }
  ASSERT_EQ(kinds_of("HGETDEL h FIELDS 2 present unseen").size(), 1u);
  EXPECT_THAT(items()[0], HasSubstr("present"));
  EXPECT_THAT(items()[0], testing::Not(HasSubstr("unseen")));
}

TEST_F(SharedCommands, WhatCannotBeMergedIsRefusedAndChangesNothing) {
  for (const char* line : {"SELECT 2", "XADD stream 1-1 f v", "HSETEX fields EX 100 FIELDS 1 f v"})
    say(line);
  for (const char* line :
       {"MOVE stream 0", "COPY fields fields DB 0", "SWAPDB 0 2", "SWAPDB 2 1"}) {
    EXPECT_THAT(say(line), HasSubstr("shared database")) << line;
  }
  for (const char* line : {"SELECT 0", "SET n 1", "HSET h f v", "RPUSH l a"}) say(line);
  const storage::Digest before = node->keyspace().digest();
  for (const char* line :
       {"SETRANGE n 0 x", "LSET l 0 x", "XADD x 1-1 f v", "HSETEX h EX 9 FIELDS 1 g v",
        "HGETEX h EX 9 FIELDS 1 f", "INCREX n BYFLOAT 0.5"}) {
    EXPECT_THAT(say(line), testing::AllOf(testing::StartsWith("-ERR"), HasSubstr("home region")))
        << line;
    EXPECT_EQ(node->keyspace().digest(), before) << line;
  }
  EXPECT_THAT(refusal_in_shared_database(*find_command("incrbyfloat")),
              testing::StartsWith("ERR 'incrbyfloat' is not possible"));
  EXPECT_EQ(refusal_in_shared_database(*find_command("blpop")), "");
}

TEST_F(SharedCommands, FlushThatFitsNoRecordIsRefused) {
  for (int i = 0; i < 600; ++i) say(base::concat("SET ", i, " v"));
  node->keys().changes().set_max_record_bytes(10'000);
  EXPECT_THAT(say("FLUSHDB"), HasSubstr("key by key"));
  EXPECT_EQ(say("DBSIZE"), ":600\r\n");
  node->keys().changes().set_max_record_bytes(20'000);
  EXPECT_EQ(kinds_of("FLUSHDB").size(), 600u);
  EXPECT_EQ(say("DBSIZE"), ":0\r\n");
}

TEST_F(SharedCommands, DueKeysAndFieldsAreOnlyHiddenOutsideTheirHome) {
  std::string fields;
  for (int i = 0; i < 300; ++i) {
    say(base::concat("SET ", i, " v PX 5"));
    fields += base::concat(" f", i, " v");
  }
  for (const char* line : {"SELECT 2", "SET k v PX 5", "HSET pile lasting v"}) say(line);
  say("HSETEX pile PX 5 FIELDS 300" + fields);
  status().foreign = 0b100;
  advance_ms(10);
  const storage::Position before = node->log().last();
  EXPECT_EQ(say("EXISTS k"), ":0\r\n");
  EXPECT_EQ(say("HLEN pile"), ":1\r\n");
  EXPECT_EQ(say("HEXISTS pile f1"), ":0\r\n");
  say("SELECT 0");
  EXPECT_EQ(say("EXISTS 1"), ":0\r\n");
  EXPECT_EQ(say("RANDOMKEY"), "$-1\r\n");
  EXPECT_FALSE(node->keys().expiry().expire_some());
  EXPECT_EQ(node->log().last(), before);
  EXPECT_FALSE(node->keyspace().find(0, "1")->told_expired());
}

TEST_F(SharedCommands, EvictionSparesForeignDatabases) {
  for (const char* policy : {"volatile-ttl", "volatile-lru", "allkeys-random"}) {
    set_option("maxmemory", "0");
    status().foreign = 0;
    for (const char* line : {"SELECT 2", "SET foreign v EX 10", "SELECT 0", "SET shared v EX 100"})
      say(line);
    status().foreign = 0xffff;
    set_option("maxmemory-policy", policy);
    set_option("maxmemory", "1");
    items().clear();
    EXPECT_EQ(node->eviction().used_bytes(), 0u);
    EXPECT_FALSE(node->eviction().tick());
    status().foreign = 0b100;
    while (node->eviction().tick()) continue;
    EXPECT_NE(node->keyspace().find(2, "foreign"), nullptr);
    EXPECT_EQ(node->keyspace().find(0, "shared"), nullptr);
    ASSERT_EQ(items().size(), 1u);
    EXPECT_EQ(static_cast<ChangeKind>(items()[0].front()), ChangeKind::kEvictIfSame);
  }
}

}  // namespace
}  // namespace kvorum::server
