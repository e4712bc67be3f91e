// Output that many clients get lies in memory once, and counts once.
#include <gmock/gmock.h>

#include "server/engine/client_memory.h"
#include "server/engine/replies/reply_gates.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class SharedOutputTest : public ThreeNodes {
 protected:
  SharedOutputTest() { start_three({{"maxmemory-clients", "2mb"}}); }

  // Fifty clients that have sent this.
  std::vector<TestClient*> crowd(Member& at, const Words& words) {
    std::vector<TestClient*> clients;
    for (int i = 0; i < 50; ++i) {
      clients.push_back(&connect(at));
      clients.back()->session().connection.gathers_writes = true;
      clients.back()->send(words);
    }
    run_ms(20);
    for (TestClient* client : clients) client->take();
    return clients;
  }
  void expect_all_get(const std::vector<TestClient*>& clients, const std::string& expected) {
    run_ms(100);
    for (TestClient* client : clients) EXPECT_TRUE(client->take() == expected);
    for (Member* member : alive()) {
      EXPECT_EQ(member->node->statistics().evicted_clients, 0u);
      EXPECT_EQ(member->node->gates().shared().bytes(), 0u);
    }
  }

  const std::string text_ = std::string(200'000, 'm');
};

TEST_F(SharedOutputTest, AMessageThatWaitsForItsWriteCountsOnce) {
  for (Member* member : {leads, asked}) {
    const std::vector<TestClient*> clients = crowd(*member, {"SUBSCRIBE", "c"});
    all_replies(send(*leads, {{"SET", "k", "1"}, {"PUBLISH", "c", text_}}));
    expect_all_get(clients, message(text_));
  }
}

TEST_F(SharedOutputTest, AStreamEntryCountsOnceAtTheLeaderAndPassesAFollower) {
  for (Member* member : {leads, asked}) {
    const std::string key = std::to_string(member->id.value());
    const auto clients = crowd(*member, {"XREAD", "BLOCK", "0", "STREAMS", key, "0"});
    say(*leads, {"XADD", key, "1-1", "f", text_});
    expect_all_get(
        clients,
        base::concat("*1\r\n*2\r\n$1\r\n", key,
                     "\r\n*1\r\n*2\r\n$3\r\n1-1\r\n*2\r\n$1\r\nf\r\n$200000\r\n", text_, "\r\n"));
  }
}

TEST_F(SharedOutputTest, SubscribersThatDoNotReadAreClosedAndFreedAtOnce) {
  const std::vector<TestClient*> clients = crowd(*leads, {"SUBSCRIBE", "c"});
  TestClient& publisher = send(*leads, std::vector<Words>(15, {"PUBLISH", "c", text_}));
  for (TestClient* client : clients) {
    EXPECT_TRUE(client->closed());
    EXPECT_EQ(client->session().output.size(), 0u);
  }
  EXPECT_EQ(leads->node->gates().shared().bytes(), 0u);
  EXPECT_FALSE(publisher.closed());
}

TEST_F(SharedOutputTest, ClientsWithBytesOfTheirOwnGoBeforeThoseWhoShareMore) {
  const std::string shared(800'000, 's');
  say(*leads, {"SET", "k", std::string(500'000, 'v')});
  const std::vector<TestClient*> subscribers = crowd(*leads, {"SUBSCRIBE", "c"});
  send(*leads, {{"PUBLISH", "c", shared}});
  for (int i = 0; i < 4; ++i) {
    const std::string first = std::to_string(i);
    const std::vector<std::string_view> words = {"GETRANGE", "k", first, "-1"};
    EXPECT_EQ(leads->node->execute(connect(*leads).session(), words), Execution::kDone);
  }
  EXPECT_EQ(leads->node->statistics().evicted_clients, 2u);
  run_ms(100);
  for (TestClient* client : subscribers) EXPECT_TRUE(client->take() == message(shared));
}

TEST_F(SharedOutputTest, IdleBuffersCountAndGoBeforeClients) {
  say(*leads, {"SET", "k", std::string(15'000, 'v')});
  const auto counted = [&] {
    return sum_buffers(leads->node->sessions(), leads->node->gates().shared()).client_bytes;
  };
  say(*leads, {"GET", "k"});
  EXPECT_GE(counted(), 15'000u);
  for (int i = 0; i < 200; ++i) say(*leads, {"GET", "k"});
  EXPECT_LT(counted(), 2u << 20);
  EXPECT_EQ(leads->node->statistics().evicted_clients, 0u);
}

TEST(RepeatedOutputTest, OnlyEqualBytesOfAnotherSessionAreShared) {
  SharedOutput shared;
  const int first = 0, second = 0, third = 0;
  const std::string text(1000, 'a');
  std::string other = text;
  other[500] = 'b';  // it has the same fingerprint
  EXPECT_EQ(shared.share_if_repeated(text, &first).owner, nullptr);
  EXPECT_EQ(shared.share_if_repeated(text, &first).owner, nullptr);
  const SharedBytes copy = shared.share_if_repeated(text, &second);
  EXPECT_EQ(copy.bytes, text);
  EXPECT_EQ(shared.share_if_repeated(text, &third).owner, copy.owner);
  EXPECT_EQ(shared.share_if_repeated(other, &third).owner, nullptr);
  EXPECT_EQ(shared.bytes(), text.size());
}

}  // namespace
}  // namespace kvorum::server
