// CHANGES says where the log ends only when its node has every answered write.
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::Not;

class ChangesPlacesTest : public ThreeNodes {
 protected:
  static std::string position_in(const std::string& reply) {
    return std::string(base::split(reply, "\r\n").at(2));
  }
  // The reply of a follower that has not heard of an answered write when it gets the command.
  std::string after_unheard_write(const Words& command) {
    held = {{leads->id, asked->id}};
    EXPECT_EQ(say(*leads, {"SET", "k", "answered"}), "+OK\r\n");
    TestClient& consumer = send(*asked, {command});
    run_ms(10);
    held.clear();
    return all_replies(consumer);
  }
};

TEST_F(ChangesPlacesTest, AFollowerShowsAnAnsweredWrite) {
  start_three();
  const std::string position = position_in(say(*asked, {"CHANGES", "NOW"}));
  EXPECT_THAT(after_unheard_write({"CHANGES", position}), HasSubstr("answered"));
}

TEST_F(ChangesPlacesTest, NowAtAFollowerIsAfterAnAnsweredWrite) {
  start_three();
  for (const Words& now : {Words{"CHANGES", "NOW"}, Words{"CHANGES", "NOW", "BLOCK", "100"}}) {
    const std::string reply = after_unheard_write(now);
    EXPECT_THAT(reply, Not(HasSubstr("answered")));
    EXPECT_THAT(say(*leads, {"CHANGES", position_in(reply)}), testing::EndsWith("*0\r\n"));
  }
}

TEST_F(ChangesPlacesTest, TheLeaderShowsAWriteThatWasAnsweredBeforeItsCommit) {
  start_three();
  const std::string position = position_in(say(*leads, {"CHANGES", "NOW"}));
  asked->disk_stuck = third->disk_stuck = true;
  EXPECT_EQ(all_replies(send(*leads, {{"CLIENT", "QUORUM", "1"}, {"SET", "k", "answered"}})),
            "+OK\r\n+OK\r\n");
  TestClient& consumer = send(*leads, {{"CHANGES", position}});
  run_ms(20);
  asked->disk_stuck = third->disk_stuck = false;
  EXPECT_THAT(all_replies(consumer), HasSubstr("answered"));
}

TEST_F(ChangesPlacesTest, ALeaderThatIsCutOffDoesNotSayThatNothingHasChanged) {
  start_three();
  const std::string position = position_in(say(*leads, {"CHANGES", "NOW"}));
  isolate(*leads);
  run_ms(5);
  EXPECT_THAT(say(*leads, {"CHANGES", position}),
              testing::ContainsRegex("^-(CLUSTERDOWN|TRYAGAIN) "));
}

TEST_F(ChangesPlacesTest, AConsumerWithBlockWaitsForNoOtherNode) {
  start_three();
  const std::string position = position_in(say(*asked, {"CHANGES", "NOW"}));
  say(*leads, {"SET", "k", "applied"});
  say(*asked, {"GET", "k"});
  held = {{asked->id, leads->id}};
  EXPECT_THAT(ask(connect(*asked), {"CHANGES", position, "BLOCK", "0"}, 50), HasSubstr("applied"));
}

}  // namespace
}  // namespace kvorum::server
