// With memory-limit, a command is judged by what it has taken, and removing always works.
#include <gmock/gmock.h>

#include "server/engine/client_memory.h"
#include "tests/unit/node/scripted_fixture.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class MemoryGuardTest : public ScriptedFixture {
 protected:
  static constexpr char kNoRoom[] = "OOM the command needs more memory than is left";

  // Of 64 MiB, data may take 82 %.
  MemoryGuardTest() {
    set_option("memory-limit", "96mb");
    set_option("maxmemory", "25mb");
    set_option("max-record-bytes", "1mb");
  }
  std::string transact(int times,
                       const std::function<std::vector<std::string>(std::string)>& make) {
    run({"MULTI"});
    for (int i = 0; i < times; ++i) run(make(std::to_string(i)));
    return run({"EXEC"});
  }
  std::string set_bits(int keys) {
    return transact(keys, [](const std::string& key) {
      return std::vector<std::string>{"SETBIT", key, "8000000", "1"};
    });
  }
  void fill_heap() { host.memory.heap = {58 << 20, 58 << 20}; }
};

TEST_F(MemoryGuardTest, ATransactionMayPassMaxmemoryButNotTheLimit) {
  EXPECT_THAT(set_bits(60), HasSubstr(kNoRoom));
  check("DBSIZE -> :0");
  EXPECT_THAT(set_bits(45), StartsWith("*45"));
  EXPECT_THAT(ask("SET k v"), StartsWith("-OOM command not allowed"));
}

TEST_F(MemoryGuardTest, AScriptThatHasWrittenIsUndoneAtTheLimit) {
  EXPECT_THAT(run({"EVAL", "for i = 1, 99 do pcall(redis.call, 'SETBIT', i, 8e6, 1) end", "0"}),
              HasSubstr(kNoRoom));
  check("DBSIZE -> :0");
}

TEST_F(MemoryGuardTest, WithoutALimitOnlyMaxmemoryCounts) {
  set_option("memory-limit", "0");
  EXPECT_THAT(set_bits(60), StartsWith("*60"));
}

TEST_F(MemoryGuardTest, TheSmallestMemberDecidesUnlessItIsTooSmallForMaxmemory) {
  set_option("memory-limit", "0");
  options.set_smallest_member({storage::NodeId{2}, 32 << 20});
  EXPECT_THAT(set_bits(30), HasSubstr(kNoRoom));
  options.set_smallest_member({storage::NodeId{2}, 24 << 20});
  EXPECT_THAT(set_bits(30), StartsWith("*30"));
}

TEST_F(MemoryGuardTest, ACommandThatRedisAllowsAtAFullNodeStopsAtTheLimit) {
  run({"EVAL", "for i = 1, 20000 do redis.call('XADD', 's', i, 'f', 1) end", "0"});
  run({"XGROUP", "CREATE", "s", "g", "0"});
  ASSERT_THAT(set_bits(48), StartsWith("*48"));
  const std::vector<std::string> read = {
      "XREADGROUP", "GROUP", "g", std::string(1000, 'c'), "COUNT", "100", "STREAMS", "s", ">"};
  int reads = 0;
  while (run(read).starts_with("*1")) ++reads;
  EXPECT_GT(reads, 0);
  EXPECT_THAT(run(read), HasSubstr(kNoRoom));
  EXPECT_LT(node->keyspace().kept_bytes(), 53u << 20);
  std::string reply;
  for (int i = 0; !reply.starts_with('-'); ++i) {
    run({"XGROUP", "SETID", "s", "g", "$"});
    Session& waiter = connect();
    reply = run(waiter, {"XREADGROUP", "GROUP", "g", base::concat(i, std::string(4000, 'c')),
                         "BLOCK", "0", "STREAMS", "s", ">"});
    ASSERT_EQ(waiter.waits(), reply.empty()) << "a refused command does not wait";
  }
  EXPECT_THAT(ask("XPENDING s g"), StartsWith(base::concat("*4 :", 100 * reads, " ")));
  check(R"(
    CONFIG SET maxmemory 26mb -> +OK
    XACK s g 1 2 3 -> :3
    XGROUP DESTROY s g -> :1
    ONCE id DEL 0 -> :1)");
}

TEST_F(MemoryGuardTest, LongWorkEndsWhenTheHeapIsFull) {
  fill_heap();
  host.memory.taken_per_look = 100'000;
  const auto append = [](const std::string& text) {
    return std::vector<std::string>{"APPEND", "k", text};
  };
  EXPECT_THAT(transact(5, append), StartsWith("*5")) << "little is not looked at";
  EXPECT_THAT(transact(100, append), HasSubstr(kNoRoom));
  check("GET k -> 01234");
}

TEST_F(MemoryGuardTest, WhatACommandCollectsAndAnswersCounts) {
  set_option("max-record-bytes", "16mb");
  run({"EVAL", "for i = 1, 200000 do redis.call('SADD', 's', 'member of a set:' .. i) end", "0"});
  fill_heap();
  for (const char* command : {"SSCAN s 0 COUNT 200000", "SUNION s s", "SORT s BY nosort",
                              "SRANDMEMBER s -1000000", "SPOP s 200000", "SUNIONSTORE d s"}) {
    EXPECT_THAT(ask(command), HasSubstr(kNoRoom)) << command;
  }
  check("SCARD s -> :200000\nDBSIZE -> :1");
  EXPECT_THAT(ask("SSCAN s 0 COUNT 100"), StartsWith("*2"));
}

TEST_F(MemoryGuardTest, AChangeOfAFewLongRowsNeedsRoomForItsUndo) {
  std::vector<std::string> replace = {"HSET", "h"}, remove = {"HDEL", "h"};
  for (int i = 0; i < 40; ++i) run({"HSET", "h", std::to_string(i), std::string(500'000, 'v')});
  for (int i = 0; i < 40; i += 2) {
    replace.insert(replace.end(), {std::to_string(i), "short"});
    remove.push_back(std::to_string(i));
  }
  fill_heap();
  EXPECT_THAT(run(replace), HasSubstr(kNoRoom));
  EXPECT_THAT(run(remove), HasSubstr(kNoRoom));
  check("HSET h 0 short -> :0\nHDEL h 2 4 -> :2");
  host.memory.heap = {50 << 20, 50 << 20};
  EXPECT_THAT(run(replace), HasSubstr(kNoRoom));
  EXPECT_EQ(run(remove), ":18\r\n") << "a removal may use the reserve";
}

TEST_F(MemoryGuardTest, ManyNewRowsNeedRoomForTheLeavesThatTheyMove) {
  set_option("max-record-bytes", "16mb");
  const auto add = [this](const char* command, const char* key, int first, int count) {
    std::vector<std::string> words = {command, key};
    for (int i = first; i < first + count; ++i) {
      if (words[0] == "ZADD") words.emplace_back("1");
      words.push_back("a member: " + std::to_string(i));
    }
    return run(words);
  };
  add("SADD", "s", 100'000, 200'000);
  add("ZADD", "z", 100'000, 150'000);
  add("RPUSH", "l", 100'000, 200'000);
  fill_heap();
  EXPECT_THAT(add("ZADD", "z", 300'000, 35'000), HasSubstr(kNoRoom));
  EXPECT_EQ(add("ZADD", "other", 300'000, 35'000), ":35000\r\n");
  EXPECT_THAT(add("SADD", "s", 300'000, 50'000), HasSubstr(kNoRoom));
  EXPECT_EQ(add("SADD", "s", 300'000, 5000), ":5000\r\n");
  EXPECT_EQ(add("SADD", "new", 300'000, 50'000), ":50000\r\n");
  EXPECT_EQ(add("RPUSH", "l", 300'000, 50'000), ":250000\r\n");
  node->region_status().shared = 1;
  EXPECT_THAT(add("SADD", "s", 400'000, 50'000), HasSubstr(kNoRoom));
}

TEST_F(MemoryGuardTest, OnlyScatteredEntriesOfAStreamNeedRoomToBeDeleted) {
  std::vector<std::string> scattered = {"XDEL", "s"}, adjacent = scattered;
  for (int i = 1; i <= 40; ++i) {
    run({"XADD", "s", std::to_string(i), "f", std::string(500'000, 'v')});
    if (i % 2 == 0) scattered.push_back(std::to_string(i));
    if (i > 20) adjacent.push_back(std::to_string(i));
  }
  fill_heap();
  EXPECT_THAT(run(scattered), HasSubstr(kNoRoom));
  EXPECT_EQ(run(adjacent), ":20\r\n");
}

TEST_F(MemoryGuardTest, PagesGoBackToTheSystemWhileMuchIsRemoved) {
  for (int i = 0; i < 20; ++i) run({"HSET", "h", std::to_string(i), std::string(500'000, 'v')});
  host.memory.releases = 0;
  check("HDEL h 19 -> :1");
  EXPECT_EQ(host.memory.releases, 0);
  transact(16, [](const std::string& field) {
    return std::vector<std::string>{"HDEL", "h", field};
  });
  EXPECT_GE(host.memory.releases, 3);
}

TEST_F(MemoryGuardTest, AReplyOfOneValueThatIsTooLongBecomesAnError) {
  set_option("max-record-bytes", "8mb");
  run({"RPUSH", "l", std::string(2 << 20, 'v')});
  set_option("max-reply-bytes", "1mb");
  set_option("maxmemory-clients", "1mb");
  const std::vector<std::string> commands[] = {
      {"LPOP", "l"}, {"ONCE", "id", "LPOP", "l"}, {"EVAL", "return #redis.call('LPOP', 'l')", "0"}};
  for (const auto& command : commands)
    EXPECT_THAT(run(connect(), command), HasSubstr("max-reply-bytes")) << command[0];
  check("LLEN l -> :1");
}

TEST_F(MemoryGuardTest, ARecordThatOnlyRemovesMayBeLongerThanOthers) {
  std::vector<std::string> remove = {"DEL"};
  for (int i = 0; i < 2000; ++i) {
    remove.push_back(base::concat(i, std::string(1000, 'k')));
    run({"SET", remove.back(), "v"});
  }
  run({"MULTI"});
  run({"SET", "k", "v"});
  run(remove);
  EXPECT_THAT(run({"EXEC"}), HasSubstr("max-record-bytes"));
  EXPECT_EQ(run(remove), ":2000\r\n");
}

TEST_F(MemoryGuardTest, WatchesAndSubscriptionsCountAsBuffersOfTheirClient) {
  set_option("maxmemory-clients", "1mb");
  for (const char* name : {"WATCH", "SUBSCRIBE", "PSUBSCRIBE"}) {
    Session& session = connect();
    std::vector<std::string> all = {name};
    for (int i = 0; i < 5000; ++i) all.push_back(std::to_string(i));
    EXPECT_THAT(run(session, all), HasSubstr(kNoRoom));
    int taken = 0;
    for (; taken < 5000 && !session.closing(); ++taken) run(session, {name, std::to_string(taken)});
    EXPECT_THAT(taken, testing::AllOf(testing::Gt(3000), testing::Lt(5000))) << name;
  }
}

TEST_F(MemoryGuardTest, ATransactionBeyondTheLimitOfClientBuffersDoesNotRun) {
  run({"MULTI"});
  for (const char* key : {"a", "b", "c"}) run({"SET", key, std::string(400'000, 'v')});
  set_option("maxmemory-clients", "1mb");
  EXPECT_THAT(run({"EXEC"}), HasSubstr(kNoRoom));
  EXPECT_EQ(run(connect(), {"DBSIZE"}), ":0\r\n");
}

TEST_F(MemoryGuardTest, AwaitedKeysCountAsBuffersOfTheirClientAndNeedRoom) {
  std::vector<std::string> pop = {"BLPOP"};
  for (int i = 0; i < 20'000; ++i) pop.push_back(std::to_string(i));
  pop.emplace_back("0");
  Session& waiter = connect();
  run(waiter, pop);
  EXPECT_GT(buffer_bytes_of(waiter), 20'000u * 300);
  fill_heap();
  EXPECT_THAT(run(pop), HasSubstr(kNoRoom));
}

TEST_F(MemoryGuardTest, ANameCountsAsABufferOfItsClient) {
  Session& named = connect();
  run(named, {"CLIENT", "SETNAME", std::string(100'000, 'n')});
  EXPECT_GE(buffer_bytes_of(named), 100'000u);
  const std::string too_long(600'000, 'n');
  EXPECT_THAT(run(named, {"CLIENT", "SETNAME", too_long}), HasSubstr("0.5 % of memory-limit"));
  EXPECT_THAT(run(named, {"HELLO", "2", "SETNAME", too_long}), HasSubstr("0.5 % of memory-limit"));
  EXPECT_EQ(named.name.size(), 100'000u);
}

TEST_F(MemoryGuardTest, TrackedPrefixesCountAsBuffersOfTheirClient) {
  Session& tracker = connect();
  run(tracker, {"CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", std::string(100'000, 'p')});
  EXPECT_GE(buffer_bytes_of(tracker), 100'000u);
  run(tracker, {"CLIENT", "TRACKING", "OFF"});
  EXPECT_LT(buffer_bytes_of(tracker), 100'000u);
}

TEST_F(MemoryGuardTest, UsersMayTakeOnlyASmallPartOfTheLimit) {
  const std::string rule = "~" + std::string(800'000, 'k');
  for (const char* name : {"a", "b"}) EXPECT_EQ(run({"ACL", "SETUSER", name, rule}), "+OK\r\n");
  EXPECT_THAT(run({"ACL", "SETUSER", "c", rule}), HasSubstr("2 % of memory-limit"));
  EXPECT_EQ(run({"ACL", "SETUSER", "a", ">password"}), "+OK\r\n");
  EXPECT_EQ(run({"ACL", "SETUSER", "a", "reset"}), "+OK\r\n");
  EXPECT_EQ(run({"ACL", "SETUSER", "c", rule}), "+OK\r\n");
}

TEST_F(MemoryGuardTest, ClientsKeepLessThanTheirLimitWhenAllMemoryIsInUse) {
  set_option("maxmemory-clients", "8mb");
  Session& large = connect();
  Session& small = connect();
  run(large, {"MULTI"});
  for (int i = 0; i < 4; ++i) run(large, {"ECHO", std::string(800'000, 'n')});
  run(small, {"CLIENT", "SETNAME", std::string(400'000, 'n')});
  host.memory.heap = {63 << 20, 63 << 20};
  node->client_eviction().evict();
  EXPECT_NE(large.state(), SessionState::kClosed);
  host.memory.heap = {65 << 20, 65 << 20};
  node->client_eviction().evict();
  EXPECT_EQ(large.state(), SessionState::kClosed);
  EXPECT_NE(small.state(), SessionState::kClosed);
}

TEST_F(MemoryGuardTest, AClientIsClosedIfItsChangeOfSubscriptionsCannotBeConfirmed) {
  set_option("max-reply-bytes", "1mb");
  set_option("maxmemory-clients", "1mb");
  std::vector<std::string> unsubscribe(50'000, "channel");
  unsubscribe[0] = "UNSUBSCRIBE";
  Session& session = connect();
  EXPECT_THAT(run(session, unsubscribe), StartsWith("-ERR the reply would be larger"));
  EXPECT_TRUE(session.closing());
}

TEST_F(MemoryGuardTest, MonitorCutsALongCommandOff) {
  Session& monitor = connect();
  run(monitor, {"MONITOR"});
  run({"EXISTS", "short", std::string(1 << 20, 'k')});
  EXPECT_THAT(take(monitor),
              testing::EndsWith("\"short\" \"... (too long for memory-limit)\"\r\n"));
}

using FollowerMemoryTest = ThreeNodes;

TEST_F(FollowerMemoryTest, ARefusalInTheFollowersPartOfATransactionHitsNoOtherCommand) {
  start_three({{"memory-limit", "96mb"}, {"max-reply-bytes", "1mb"}, {"maxmemory-clients", "1mb"}});
  Words info = {"COMMAND", "INFO"};
  info.resize(10'000, "set");
  EXPECT_THAT(all_replies(send(*asked, {{"MULTI"}, {"SET", "k", "v"}, info, {"EXEC"}})),
              HasSubstr("*2\r\n+OK\r\n-ERR the reply would be larger"));
  EXPECT_EQ(say(*asked, {"GET", "k"}), "$1\r\nv\r\n");
}

}  // namespace
}  // namespace kvorum::server
