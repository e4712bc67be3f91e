// Keyspace events at a follower: it announces what it applies, by its own option.
#include <regex>

#include "tests/unit/node/cluster_fixture.h"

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
    static const std::regex event("__keyevent@(\\d+)__:(\\w+)\r\n\\$\\d+\r\n(\\w+)\r\n");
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

// Redis 7.0.15 replicas announce the same events, except where a comment says otherwise.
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
  EXPECT_EQ(events_of({"INCR", "a"}), "0:set a");  // Redis: incrby
  EXPECT_EQ(events_of({"INCRBYFLOAT", "a", "1.5"}), "0:set a");
  EXPECT_EQ(events_of({"APPEND", "a", "x"}), "0:append a");
  EXPECT_EQ(events_of({"SETRANGE", "a", "1", "y"}), "0:setrange a");
  EXPECT_EQ(events_of({"APPEND", "b", "x"}), "0:new b, 0:set b");  // Redis: append
  EXPECT_EQ(events_of({"SETEX", "b", "100", "1"}), "0:set b, 0:expire b");
  EXPECT_EQ(events_of({"INCR", "b"}), "0:set b");  // its time to live stays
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
  connect(deposed).send({"SET", "lost", "1"});
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != &deposed; }));
  ask(connect(*leader()), {"SET", "a", "1"});
  heal();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  ask(connect(deposed), {"SET", "b", "1"});
  for (TestClient* listener : listeners) EXPECT_EQ(heard(*listener), "0:set a, 0:set b");
}

}  // namespace
}  // namespace kvorum::server
