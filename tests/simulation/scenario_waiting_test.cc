// Clients that wait for an element (BLPOP): the leader serves them, whichever node they are
// connected to and whoever leads by then.
#include <gtest/gtest.h>

#include <string>

#include "tests/simulation/scenario.h"

namespace kvorum::simulation {
namespace {

class ScenarioWaitingTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NO_FATAL_FAILURE(story_.elect()); }
  // A client at that node that waits for the list.
  ScenarioClient waiter(Endpoint node) {
    ScenarioClient client = story_.client(node);
    EXPECT_EQ(client.ask({"BLPOP", "list", "30"}, 200), "silence");
    return client;
  }
  std::string push(std::string_view element) {
    return story_.client(story_.leader()).ask({"RPUSH", "list", element});
  }
  // PING is answered only after the command that waits.
  static std::string served(ScenarioClient& client) { return client.ask({"PING"}, 1000); }

  Scenario story_{3};
};

TEST_F(ScenarioWaitingTest, WhoCameFirstIsServedFirst) {
  ScenarioClient first = waiter(story_.follower());
  ScenarioClient second = waiter(story_.leader());
  EXPECT_EQ(push("a"), "1");
  EXPECT_EQ(served(first), "[list a]");
  EXPECT_EQ(push("b"), "1");
  EXPECT_EQ(served(second), "[list b]");
  story_.expect_recovery();
}

TEST_F(ScenarioWaitingTest, ClientsGoOnWaitingAtTheNextLeader) {
  const Endpoint old = story_.leader();
  ScenarioClient at_old = waiter(old);
  ASSERT_NO_FATAL_FAILURE(story_.hand_over());
  story_.run_ms(500);
  ASSERT_NE(story_.leader(), old);
  EXPECT_EQ(push("a"), "1");
  EXPECT_EQ(served(at_old), "[list a]");
  EXPECT_EQ(story_.client(story_.leader()).ask({"LLEN", "list"}), "0");
  story_.expect_recovery();
}

TEST_F(ScenarioWaitingTest, AWaiterThatMayNotWriteIsNotToldThatTheListIsEmpty) {
  ScenarioClient filled = story_.client(story_.leader()), idle = story_.client(story_.leader());
  for (ScenarioClient client : {filled, idle}) {
    ASSERT_EQ(client.ask({"CLIENT", "QUORUM", "all"}), "OK");
  }
  ASSERT_EQ(filled.ask({"BLPOP", "list", "3"}, 50), "silence");
  ASSERT_EQ(idle.ask({"BLPOP", "empty", "2"}, 50), "silence");
  story_.crash(story_.follower());
  story_.run_ms(1000);
  EXPECT_EQ(push("a"), "1");
  EXPECT_EQ(idle.answer(), "nil");
  EXPECT_EQ(filled.answer(), "-NOREPLICAS Not enough good replicas to write.");
  EXPECT_EQ(filled.ask({"LLEN", "list"}), "1");
  story_.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
