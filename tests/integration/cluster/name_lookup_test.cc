// Peers that are known by name, and a name server that does not answer.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <fstream>
#include <string>
#include <vector>

#include "tests/integration/cluster_fixture.h"

namespace kvorum::integration {
namespace {

// The look-up of this name hangs for 30 s; a node that waited for it would not be back before.
constexpr int kSoonMs = 15'000;
// Time for several attempts to connect to the dead peer.
constexpr int kAttemptsMs = 6'000;

TEST(NameLookupTest, AHangingNameLookupDelaysNeitherOtherPeersNorAStop) {
  const TemporaryDirectory directory;
  const std::string names = directory.file("names");
  // Names for 127.0.0.1 and so on. To the server they are names like any other.
  std::vector<Surroundings> surroundings(3);
  for (int i = 0; i < 3; ++i) {
    surroundings[i].host = "127." + std::to_string(i + 1);
    surroundings[i].environment = {{"LD_PRELOAD", KVORUM_HOST_NAMES_LIBRARY},
                                   {"KVORUM_HOST_NAMES", names}};
  }
  ClusterProcess cluster(surroundings, kSteady, ClusterProcess::Links::kDirect);
  ASSERT_TRUE(cluster.start()) << cluster.logs();
  EXPECT_EQ(cluster.ask(1, {"SET", "a", "1"}), "OK");
  cluster.kill(3);
  std::ofstream(names) << "127.3 ?\n";
  // Node 1 looks this name up again and again. Then it has to find node 2, by name as well.
  eventually([] { return false; }, kAttemptsMs);
  cluster.kill(2);
  cluster.node(2).launch();
  EXPECT_NE(cluster.wait_for_leader(kSoonMs), 0) << cluster.logs();
  EXPECT_EQ(cluster.ask(2, {"GET", "a"}), "1");
  for (const int number : {1, 2}) {
    cluster.node(number).send_signal(SIGTERM);
    EXPECT_EQ(cluster.node(number).process().wait(kSoonMs), (Exit{0, 0})) << cluster.logs();
  }
}

}  // namespace
}  // namespace kvorum::integration
