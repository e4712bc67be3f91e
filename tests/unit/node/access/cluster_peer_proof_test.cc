// What the dialling node believes, and that it keeps the secret. The dialled node's half is in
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

TEST_F(PeerLinkTest, AProgramThatWantsTheSecretNeverGetsItAndTheLogHasTheRemedy) {
  for (int attempt = 0; attempt < 3; ++attempt) {
    dial();
    EXPECT_EQ(sent(), peer::encode_without_secret(hello_of(1)));
    link.received("-NOAUTH wrong cluster secret\r\n");
    EXPECT_EQ(link.state_text(), "down");
  }
  EXPECT_THAT(
      host.log_lines,
      testing::ElementsAre("peer 2 (127.0.0.1:7001): node 2 runs a release before 0.7.0 (it "
                           "asks for the secret in clear text): upgrade the cluster to 0.7.0 "
                           "and send MEMBER UPGRADE, or stop all nodes and start this release"));
}

TEST_F(PeerLinkTest, EvenWithoutASecretAnAnswerToTheFirstHelloIsRefused) {
  Hello ours = hello_of(1), theirs = hello_of(2);
  ours.secret = "";
  link.set_hello(ours);
  dial();
  link.received(peer::encode_without_secret(theirs));
  EXPECT_THAT(std::string(link.last_error()), HasSubstr("does not prove"));
  theirs.version = 9;
  dial();
  link.received(peer::encode_without_secret(theirs));
  EXPECT_THAT(std::string(link.last_error()),
              HasSubstr("node 2 runs a release before 0.7.0 (it knows format version 9): upgrade"));
  EXPECT_THAT(events, testing::IsEmpty());
}

}  // namespace
}  // namespace kvorum::server
