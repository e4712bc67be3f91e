// What the dialling node believes, and to whom it sends the secret. The dialled node's half is in
// cluster_unauthenticated_test.cc and the simulator's scenario_secret_test.cc.
#include <gmock/gmock.h>

#include <string>

#include "tests/unit/node/peer_link_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;

TEST_F(PeerLinkTest, AnAnswerOfAnEarlierHandshakeProvesNothing) {
  dial();
  const std::string recorded = challenge().answer(hello_of(2));
  link.closed("reset");
  dial();
  challenge();
  link.received(recorded);
  EXPECT_EQ(link.last_error(),
            "its answer does not prove the cluster's secret: check its cluster-secret, and which "
            "server has that address");
}

TEST_F(PeerLinkTest, OnlyARefusalWithAProofIsReported) {
  dial();
  challenge();
  link.received("-REMOVED node id 1\r\n");
  EXPECT_EQ(link.last_error(), "it refuses: \"REMOVED node id 1\"");
  EXPECT_EQ(refusal, "");
  dial();
  link.received("-" + challenge().refusal("REMOVED node id 1") + "\r\n");
  EXPECT_EQ(link.last_error(), "it refuses: \"REMOVED node id 1\"");
  EXPECT_EQ(refusal, "REMOVED node id 1");
}

TEST_F(PeerLinkTest, AnOlderBuildGetsTheSecretAsSoonAsItHasShownIt) {
  dial();
  link.received("-NOAUTH wrong cluster secret\r\n");
  tick(3'000'000);
  EXPECT_EQ(link.last_error(), "it has an older build, which has to connect first");
  EXPECT_EQ(link.state_text(), "down");
  // This time it connects while the link waits for its answer.
  dial();
  showed_secret = true;
  link.received("-NOAUTH wrong cluster secret\r\n");
  tick();
  link.connected();
  EXPECT_EQ(sent(), peer::encode(hello_of(1)));

  Hello upgraded = hello_of(1);
  upgraded.cluster_version = storage::kChallengeVersion;
  link.set_hello(upgraded);
  dial();
  EXPECT_THAT(sent(), testing::Not(HasSubstr("hunter2")));
}

TEST_F(PeerLinkTest, WithoutASecretAnOlderBuildAnswersTheFirstHello) {
  Hello ours = hello_of(1), theirs = hello_of(2);
  ours.secret = "";
  theirs.version = storage::kChallengeVersion - 1;
  link.set_hello(ours);
  dial();
  link.received(peer::encode_hello_answer(theirs));
  EXPECT_TRUE(link.ready());
}

}  // namespace
}  // namespace kvorum::server
