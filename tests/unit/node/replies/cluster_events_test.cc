// Keyspace events at a follower: it announces what it applies, by its own option.
#include <regex>
#include <set>

#include "tests/unit/node/cluster_fixture.h"
#include "tests/unit/node/golden_file.h"

namespace kvorum::server {
namespace {

class EventsTest : public ClusterFixture {
 protected:
  void start_three(const std::vector<std::pair<std::string, std::string>>& settings = {}) {
    start(3, settings);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
  TestClient& listen(Member& at) {
    TestClient& listener = connect(at);
    ask(listener, {"PSUBSCRIBE", "__keyevent@*"});
    return listener;
  }
  // "0:set key, 0:expire key"
  std::string heard(TestClient& listener) {
    run_ms(50);
    static const std::regex event("__keyevent@(\\d+)__:([\\w.]+)\r\n\\$\\d+\r\n(\\w+)\r\n");
    const std::string pushes = listener.take();
    std::string all;
    for (std::sregex_iterator each(pushes.begin(), pushes.end(), event), end; each != end; ++each) {
      all += base::concat(all.empty() ? "" : ", ", (*each)[1].str(), ":", (*each)[2].str(), " ",
                          (*each)[3].str());
    }
    return all;
  }
};

TEST_F(EventsTest, EveryNodeAnnouncesTheSameOfFieldsThatExpire) {
  start_three({{"notify-keyspace-events", "EAn"}});
  TestClient& at_leader = listen(*leader());
  TestClient& at_follower = listen(follower());
  TestClient& writer = connect(follower());
  ask(writer, {"HSETEX", "h", "PX", "500", "FIELDS", "2", "a", "1", "b", "2"});
  ask(writer, {"HPERSIST", "h", "FIELDS", "1", "a"});
  ask(writer, {"HSETEX", "h", "PXAT", "5", "FIELDS", "1", "c", "3"});
  ask(writer, {"HPEXPIRE", "h", "800", "FIELDS", "1", "a"});
  run_ms(1000);
  for (TestClient* listener : {&at_leader, &at_follower}) {
    EXPECT_EQ(heard(*listener),
              "0:new h, 0:hset h, 0:hexpire h, 0:hpersist h, 0:hset h, 0:hdel h, 0:hexpire h, "
              "0:hexpired h, 0:hexpired h, 0:del h");
  }
}

TEST_F(EventsTest, EveryNodeAnnouncesTheSameOfDocumentsAndFilters) {
  start_three({{"notify-keyspace-events", "EAno"}});
  TestClient& at_leader = listen(*leader());
  TestClient& at_follower = listen(follower());
  TestClient& writer = connect(follower());
  ask(writer, {"JSON.SET", "d", "$", "[1]"});
  ask(writer, {"JSON.NUMINCRBY", "d", "$[0]", "1"});
  ask(writer, {"JSON.ARRAPPEND", "d", "$", '"' + std::string(5000, 'x') + '"'});
  ask(writer, {"JSON.DEL", "d"});
  ask(writer, {"BF.MADD", "f", "a", "b"});
  for (TestClient* listener : {&at_leader, &at_follower}) {
    EXPECT_EQ(heard(*listener),
              "0:new d, 0:json.set d, 0:json.numincrby d, 0:json.arrappend d, 0:json.del d, 0:del "
              "d, 0:new f");
  }
}

TEST_F(EventsTest, AFollowerAnnouncesWhatItApplies) {
  start_three();
  set(follower(), "notify-keyspace-events", "EAmn");
  TestClient& listener = listen(follower());
  TestClient& writer = connect(*leader());
  const auto events_of = [&](const std::vector<std::string>& words) {
    ask(writer, words);
    return heard(listener);
  };
  EXPECT_EQ(events_of({"SET", "a", "1"}), "0:new a, 0:set a");
  EXPECT_EQ(events_of({"INCR", "a"}), "0:incrby a");
  EXPECT_EQ(events_of({"INCRBYFLOAT", "a", "1.5"}), "0:incrbyfloat a");
  EXPECT_EQ(events_of({"APPEND", "a", "x"}), "0:append a");
  EXPECT_EQ(events_of({"SETRANGE", "a", "1", "y"}), "0:setrange a");
  EXPECT_EQ(events_of({"APPEND", "b", "x"}), "0:new b, 0:append b");
  EXPECT_EQ(events_of({"SETEX", "b", "100", "1"}), "0:set b, 0:expire b");
  EXPECT_EQ(events_of({"INCR", "b"}), "0:incrby b");  // its time to live stays
  EXPECT_EQ(events_of({"EXPIRE", "a", "100"}), "0:expire a");
  EXPECT_EQ(events_of({"PERSIST", "a"}), "0:persist a");
  EXPECT_EQ(events_of({"EXPIRE", "a", "-1"}), "0:del a");
  EXPECT_EQ(events_of({"GETDEL", "b"}), "0:del b");
  EXPECT_EQ(events_of({"MSET", "m", "1", "n", "2"}), "0:new m, 0:set m, 0:new n, 0:set n");
  EXPECT_EQ(events_of({"RENAME", "m", "d"}), "0:new d, 0:rename_from m, 0:rename_to d");
  EXPECT_EQ(events_of({"COPY", "d", "e"}), "0:new e, 0:copy_to e");
  EXPECT_EQ(events_of({"MOVE", "e", "1"}), "1:new e, 0:move_from e, 1:move_to e");
  EXPECT_EQ(events_of({"DEL", "d", "n", "absent"}), "0:del d, 0:del n");
  EXPECT_EQ(events_of({"RPUSH", "l", "1", "2"}), "0:new l, 0:rpush l");
  EXPECT_EQ(events_of({"LPOP", "l"}), "0:lpop l");
  EXPECT_EQ(events_of({"LPOP", "l"}), "0:lpop l, 0:del l");
  EXPECT_EQ(events_of({"GET", "absent"}), "");
  EXPECT_EQ(events_of({"FLUSHALL"}), "");
}

TEST_F(EventsTest, AFollowerSaysWhichKeysExpired) {
  start_three();
  set(follower(), "notify-keyspace-events", "Exg");
  TestClient& listener = listen(follower());
  ask(connect(*leader()), {"SET", "a", "1", "PX", "300"});
  EXPECT_EQ(heard(listener), "0:expire a");
  run_ms(500);
  EXPECT_EQ(heard(listener), "0:expired a");  // a replica of Redis says del
}

TEST_F(EventsTest, TheEffectsOfATransactionAreAnnouncedOneAfterTheOther) {
  start_three();
  set(follower(), "notify-keyspace-events", "EAn");
  TestClient& listener = listen(follower());
  TestClient& writer = connect(*leader());
  for (const auto& words : std::vector<std::vector<std::string>>{
           {"MULTI"}, {"SET", "t", "1"}, {"SET", "t", "2"}, {"DEL", "t"}, {"EXEC"}}) {
    ask(writer, words);
  }
  EXPECT_EQ(heard(listener), "0:new t, 0:set t, 0:set t, 0:del t");
}

TEST_F(EventsTest, EveryNodeAnnouncesEachChangeOnceWhoeverLeads) {
  start_three({{"notify-keyspace-events", "E$"}});
  std::vector<TestClient*> listeners;
  for (Member* member : everyone()) listeners.push_back(&listen(*member));
  Member& deposed = *leader();
  // Only this node has the record in its log.
  isolate(deposed);
  connect(deposed).send({"SET", "repeated", "1"});
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != &deposed; }));
  ask(connect(*leader()), {"SET", "a", "1"});
  heal();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  ask(connect(deposed), {"SET", "b", "1"});
  for (TestClient* listener : listeners)
    EXPECT_EQ(heard(*listener), "0:set a, 0:set repeated, 0:set b");
}

TEST_F(EventsTest, PlainSetAnnouncesWhatWasDueThoughTheLeaderHasNotLooked) {
  start_three();
  set(follower(), "notify-keyspace-events", "EAn");
  TestClient& listener = listen(follower());
  TestClient& writer = connect(*leader());
  for (const char* leaders_option : {"EAn", ""}) {
    set(*leader(), "notify-keyspace-events", leaders_option);
    ask(writer, {"FLUSHALL"});
    const TurnClock& clock = leader()->node->clock();
    const int64_t due_ms = clock.now_ms() + 1000;
    const std::string due = std::to_string(due_ms);
    ask(writer, {"SET", "a", "1", "PXAT", due});
    ask(writer, {"HSETEX", "all", "PXAT", due, "FIELDS", "1", "f", "1"});
    ask(writer, {"HSETEX", "some", "PXAT", due, "FIELDS", "1", "f", "1"});
    ask(writer, {"HSET", "some", "lasting", "1"});
    // A look-up leaves so many due fields alone.
    std::vector<std::string> pile = {"HSETEX", "pile", "PXAT", due, "FIELDS", "300"};
    for (int i = 0; i < 600; ++i) pile.push_back(std::to_string(i));
    ask(writer, pile);
    ask(writer, {"HSET", "pile", "lasting", "1"});
    heard(listener);
    // The write comes before the tick that would remove them.
    ASSERT_TRUE(wait_for([&] { return clock.now_ms() >= due_ms - 10; }));
    for (Member* member : everyone()) {
      member->host.wall_now_us += 20'000;
      member->host.monotonic_now_us += 20'000;
    }
    writer.send({"MSET", "a", "2", "all", "2", "some", "2", "pile", "2"});
    writer.pump();
    EXPECT_EQ(heard(listener),
              "0:expired a, 0:new a, 0:set a, 0:hexpired all, 0:del all, 0:new all, 0:set all, "
              "0:hexpired some, 0:set some, 0:set pile");
    EXPECT_EQ(writer.take(), "+OK\r\n");
  }
}

TEST_F(EventsTest, RecordsThatTheNextLeaderCommitsHaveTheirEvents) {
  start_three({{"notify-keyspace-events", "EA"}});
  std::vector<TestClient*> listeners;
  for (Member* member : everyone()) listeners.push_back(&listen(*member));
  Member& deposed = *leader();
  // The followers get the records, and the leader never learns of it.
  for (Member* member : everyone()) member->disk_stuck = true;
  TestClient& writer = connect(deposed);
  writer.send({"INCR", "n"});
  writer.send({"SETBIT", "b", "9", "1"});
  writer.send({"RPUSH", "l", "1"});
  writer.send({"LTRIM", "l", "0", "9"});
  for (TestClient* listener : listeners) ASSERT_EQ(heard(*listener), "");
  isolate(deposed);
  for (Member* member : everyone()) member->disk_stuck = false;
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != &deposed; }));
  heal();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  ask(connect(deposed), {"DEL", "n"});
  for (TestClient* listener : listeners) {
    EXPECT_EQ(heard(*listener), "0:incrby n, 0:setbit b, 0:rpush l, 0:ltrim l, 0:del n");
  }
}

TEST_F(EventsTest, EveryNodeAnnouncesTheSameOfAMergedRecord) {
  start_three({{"notify-keyspace-events", "EAn"}, {"write-quorum", "1"}, {"divergence", "merge"}});
  std::vector<TestClient*> listeners;
  Member& deposed = *leader();
  for (Member* member : everyone()) {
    if (member != &deposed) listeners.push_back(&listen(*member));
  }
  isolate(deposed);
  ask(connect(deposed), {"INCR", "n"});
  ask(connect(deposed), {"SETEX", "s", "100", "1"});
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != &deposed; }));
  heal();
  ASSERT_TRUE(wait_for(
      [&] { return leader() != nullptr && leader()->node->keyspace().find(0, "s") != nullptr; }));
  run_ms(500);
  for (TestClient* listener : listeners) {
    EXPECT_EQ(heard(*listener), "0:new n, 0:incrby n, 0:new s, 0:set s, 0:expire s");
  }
}

golden::Section section_of(std::string name, const std::vector<std::string>& lines) {
  golden::Section section{"more", std::move(name), 0, {}};
  for (const std::string& line : lines) section.text += "> " + line + "\n\n";
  return section;
}

// The golden files about data, and commands whose effects are not one to an event.
std::vector<golden::Section> sections_with_events() {
  const std::set<std::string> without = {"command_table", "connection", "pubsub", "server"};
  std::vector<golden::Section> all = golden::read_sections();
  std::erase_if(all, [&](const golden::Section& each) { return without.contains(each.file); });
  all.push_back(section_of("Strings", {"SET k v PXAT 99999999999999", "SET k v PXAT 99999999999999",
                                       "SET k w KEEPTTL", "SETRANGE k 1 end", "APPEND k \"\"",
                                       "SET k v PXAT 1", "INCR k", "SET k v PXAT 1", "SET k v"}));
  all.push_back(section_of(
      "Bits", {"BITFIELD b SET u8 0 0", "BITFIELD b SET u8 0 0",
               "BITFIELD b SET u8 8000 1 SET u8 0 1", "BITFIELD b OVERFLOW FAIL INCRBY u2 9000 9",
               "BITFIELD c OVERFLOW FAIL INCRBY u2 0 9", "BITOP OR d b", "BITOP OR d b",
               "SETBIT b 1 1", "SETBIT b 7000 1", "BITOP OR d b", "BITOP AND d none"}));
  all.push_back(
      section_of("HyperLogLogs", {"PFADD h a b", "PFCOUNT h", "PFDEBUG TODENSE h",
                                  "PFADD h c d e f", "PFCOUNT h", "PFMERGE m h", "PFMERGE m h"}));
  all.push_back(section_of(
      "Transactions",
      {"MULTI", "INCR n", "RPUSH l 1", "LTRIM l 0 9", "SETBIT n 1 1", "PFADD h a", "PFCOUNT h",
       "SET e 1 PXAT 1", "DEL e", "LMOVE l l LEFT RIGHT", "SELECT 2", "APPEND n x", "EXEC"}));
  all.push_back(section_of(
      "Scripts",
      {R"x(EVAL "for _, c in ipairs{'incr', 'pfadd', 'del'} do redis.call(c, c) end" 0)x",
       R"x(EVAL "redis.call('setrange', 'r', 0, 'x') redis.call('incr', 'r')" 0)x",
       R"x(EVAL "redis.call('lpush', 'l', 1) redis.call('ltrim', 'l', 0, 1)" 0)x",
       R"x(EVAL "redis.call('ltrim', 'l', 0, 1)" 0)x"}));
  return all;
}

class SameEventsTest : public EventsTest, public testing::WithParamInterface<golden::Section> {};

TEST_P(SameEventsTest, FollowerAnnouncesWhatTheLeaderDoes) {
  start_three({{"notify-keyspace-events", "EAnocS"}});
  TestClient& at_leader = listen(*leader());
  TestClient& at_follower = listen(follower());
  for (TestClient* listener : {&at_leader, &at_follower}) ask(*listener, {"PSUBSCRIBE", "__sub*"});
  TestClient& writer = connect(*leader());
  for (const golden::Exchange& exchange : GetParam().exchanges()) {
    // That would change the option at one node only.
    if (exchange.arguments.size() > 2 && exchange.arguments[2] == "notify-keyspace-events")
      continue;
    ask(writer, exchange.arguments);
    ASSERT_TRUE(
        wait_for([&] { return follower().node->log().applied() == leader()->node->log().last(); }));
    at_leader.pump();
    at_follower.pump();
    EXPECT_EQ(at_follower.take(), at_leader.take())
        << "line " << exchange.line << ": " << testing::PrintToString(exchange.arguments);
  }
}

INSTANTIATE_TEST_SUITE_P(Section, SameEventsTest, testing::ValuesIn(sections_with_events()),
                         [](const auto& section) {
                           return section.param.file + "_" + section.param.name;
                         });

}  // namespace
}  // namespace kvorum::server
