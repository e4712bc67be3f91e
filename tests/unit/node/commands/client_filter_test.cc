// Which clients CLIENT LIST and CLIENT KILL choose. Errors are in golden/server_valkey.txt.
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

// The client that asks has no name.
class ClientFilters : public NodeFixture {
 protected:
  ClientFilters() {
    old_.connection.address = "[::1]:7";
    old_.connection.local_address = "[::1]:6379";
    run(old_, {"CLIENT", "SETNAME", "old"});
    run(old_, {"CLIENT", "NO-TOUCH", "ON"});
    run(old_, {"CLIENT", "NO-EVICT", "ON"});
    run(old_, {"CLIENT", "CAPA", "redirect"});
    run(old_, {"SELECT", "2"});
    advance_ms(10'000);
    young_ = &connect();
    run(*young_, {"CLIENT", "SETNAME", "young"});
    run(*young_, {"CLIENT", "SETINFO", "LIB-NAME", "lib"});
    run(*young_, {"CLIENT", "SETINFO", "LIB-VER", "1.2"});
    run(*young_, {"SUBSCRIBE", "c"});
    advance_ms(3000);
    run(old_, {"PING"});
  }
  // The names of the clients that are listed, each followed by a comma.
  std::string listed(std::string_view filters) {
    std::vector<std::string> words = {"CLIENT", "LIST"};
    for (const std::string_view word : base::split(filters, " ")) words.emplace_back(word);
    const std::string lines = run(words);
    std::string names;
    for (const std::string_view field : base::split(lines, " ")) {
      if (field.starts_with("name=")) names += base::concat(field.substr(5), ",");
    }
    return names;
  }

  Session& old_ = connect();
  Session* young_ = nullptr;
};

TEST_F(ClientFilters, EachFilterAndItsOppositeDivideTheClients) {
  const std::string old_id = base::concat("ID ", old_.id);
  for (const std::string filter : {old_id.c_str(), "ADDR [::1]:7", "LADDR [::1]:6379", "IP ::1",
                                   "NAME old", "DB 2", "FLAGS Te", "CAPA r"}) {
    EXPECT_EQ(listed(filter), "old,") << filter;
    EXPECT_EQ(listed("NOT-" + filter), "young,,") << filter;
  }
  for (const std::string filter : {"TYPE pubsub", "LIB-NAME lib", "LIB-VER 1.2", "FLAGS P"}) {
    EXPECT_EQ(listed(filter), "young,") << filter;
    EXPECT_EQ(listed("not-" + filter), "old,,") << filter;
  }
}

TEST_F(ClientFilters, AgeAndIdleTimeAreLowerBounds) {
  EXPECT_EQ(listed("MAXAGE 3"), "old,young,");
  EXPECT_EQ(listed("MAXAGE 13"), "old,");
  EXPECT_EQ(listed("MAXAGE 14"), "");
  EXPECT_EQ(listed("IDLE 3"), "young,");
  EXPECT_EQ(listed("IDLE 4"), "");
}

TEST_F(ClientFilters, AllFiltersMustHoldAndTheLastOfOneNameCounts) {
  EXPECT_EQ(listed("IP 127.0.0.1 SKIPME yes"), "young,");
  EXPECT_EQ(listed("IP 127.0.0"), "");
  EXPECT_EQ(listed("FLAGS TP"), "");
  EXPECT_EQ(listed("NAME old DB 0"), "");
  EXPECT_EQ(listed("NAME old NAME young"), "young,");
  EXPECT_EQ(listed(base::concat("ID ", young_->id, " ", old_.id)), "young,old,");
  EXPECT_EQ(listed(base::concat("ID ", young_->id, " ", old_.id, " DB 2")), "old,");
  EXPECT_EQ(run({"CLIENT", "LIST", "NAME", ""}), "$0\r\n\r\n");
}

TEST_F(ClientFilters, KillCountsEachClientOnce) {
  const std::string id = std::to_string(young_->id);
  EXPECT_EQ(run({"CLIENT", "KILL", "ID", id, id, "999"}), ":1\r\n");
  EXPECT_TRUE(old_.open());
  EXPECT_EQ(run({"CLIENT", "KILL", "MAXAGE", "1"}), ":1\r\n");
  EXPECT_FALSE(old_.open());
}

TEST_F(ClientFilters, TheLineShowsWatchedKeysAndCapabilities) {
  run(old_, {"WATCH", "a", "b", "a"});
  EXPECT_THAT(run(old_, {"CLIENT", "INFO"}),
              testing::AllOf(HasSubstr(" multi=-1 watch=2 "), HasSubstr(" capa=r\n")));
}

class ClientFiltersInCluster : public ThreeNodes {};

TEST_F(ClientFiltersInCluster, KillTakesSeveralIdsOfOneNode) {
  start_three({{"client-scope", "node"}});
  TestClient& one = connect(*third);
  TestClient& two = connect(*third);
  TestClient& elsewhere = connect(*leads);
  const auto id = [](TestClient& client) { return std::to_string(client.session().id); };
  EXPECT_THAT(say(*asked, {"CLIENT", "KILL", "ID", id(one), id(elsewhere)}),
              StartsWith("-ERR these clients belong to different nodes"));
  EXPECT_EQ(say(*asked, {"CLIENT", "KILL", "ID", "100009", id(one), id(two)}), ":2\r\n");
  EXPECT_TRUE(one.closed() && two.closed());
  EXPECT_FALSE(elsewhere.closed());
}

TEST_F(ClientFiltersInCluster, KillSparesTheLinksBetweenNodes) {
  start_three();
  EXPECT_EQ(say(*asked, {"CLIENT", "KILL", "NOT-NAME", "x", "NOT-TYPE", "pubsub"}), ":0\r\n");
}

TEST_F(ClientFiltersInCluster, AFollowerShowsWhatItsClientsWatchAtTheLeader) {
  start_three();
  TestClient& client = connect(*asked);
  ask(client, {"WATCH", "a", "b"});
  EXPECT_THAT(ask(client, {"CLIENT", "INFO"}), HasSubstr(" watch=2 "));
  EXPECT_THAT(say(*asked, {"INFO", "clients"}), HasSubstr("watching_clients:1\r"));
  ask(client, {"UNWATCH"});
  EXPECT_THAT(ask(client, {"CLIENT", "INFO"}), HasSubstr(" watch=0 "));
  ask(client, {"WATCH", "c"});
  EXPECT_THAT(ask(client, {"CLIENT", "INFO"}), HasSubstr(" watch=1 "));
}

}  // namespace
}  // namespace kvorum::server
