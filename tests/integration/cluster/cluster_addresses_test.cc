// Members that come back with other addresses, as containers do.
#include <fstream>
#include <string>

#include "base/text.h"
#include "tests/integration/cluster_fixture.h"

namespace kvorum::integration {
namespace {

class ClusterAddressesTest : public ClusterFixture {
 protected:
  // The node's next start is at 127.0.0.`host`.
  void move(int number, int host) {
    cluster_->kill(number);
    surroundings_.host = address(host);
    cluster_->node(number).place(surroundings_);
  }
  static std::string address(int host) { return base::concat("127.0.0.", host); }
  // The value of --peers for each node, with the addresses of all of them.
  void configure(const std::string& name_of_1, const std::string& name_of_2,
                 const std::string& name_of_3) {
    const std::string peers =
        base::concat("1=", name_of_1, ":", cluster_->port(1), ",2=", name_of_2, ":",
                     cluster_->port(2), ",3=", name_of_3, ":", cluster_->port(3));
    for (int node = 1; node <= 3; ++node) cluster_->configure(node, peers);
  }
  // All three nodes serve, with what was written before.
  void expect_whole(const std::string& value) {
    ASSERT_NE(cluster_->wait_for_leader(), 0) << cluster_->logs();
    for (int node = 1; node <= 3; ++node) {
      EXPECT_TRUE(eventually([&] {
        return cluster_->ask(node, {"GET", "key"}) == value;
      })) << cluster_->logs();
    }
    EXPECT_TRUE(eventually([&] {
      return cluster_->ask(cluster_->leader(), {"WAIT", "2", "100"}) == "2";
    })) << cluster_->logs();
  }

  Surroundings surroundings_;
};

TEST_F(ClusterAddressesTest, OneCommandTellsWhereAMemberIsNow) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, kSteady));
  EXPECT_EQ(cluster_->ask(1, {"SET", "key", "value"}), "OK");
  const int moved = cluster_->a_follower();
  move(moved, 14);
  cluster_->node(moved).launch();
  const std::string now = base::concat(address(14), ":", cluster_->port(moved));
  EXPECT_EQ(cluster_->ask(cluster_->leader(), {"MEMBER", "MOVE", std::to_string(moved), now}),
            "OK");
  expect_whole("value");
}

TEST_F(ClusterAddressesTest, MembersThatHaveAllMovedAreFoundByTheirConfiguration) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, kSteady));
  EXPECT_EQ(cluster_->ask(1, {"SET", "key", "value"}), "OK");
  for (int node = 1; node <= 3; ++node) move(node, 20 + node);
  configure(address(21), address(22), address(23));
  for (int node = 1; node <= 3; ++node) cluster_->node(node).launch();
  expect_whole("value");
}

TEST_F(ClusterAddressesTest, MembersThatAreKnownByNameAreFoundWhereverTheyAre) {
  const TemporaryDirectory directory;
  const std::string names = directory.file("names");
  surroundings_.environment = {{"LD_PRELOAD", KVORUM_HOST_NAMES_LIBRARY},
                               {"KVORUM_HOST_NAMES", names}};
  cluster_ = std::make_unique<ClusterProcess>(std::vector<Surroundings>(3, surroundings_), kSteady,
                                              ClusterProcess::Links::kDirect);
  configure("one.test", "two.test", "three.test");
  std::ofstream(names) << "one.test 127.0.0.1\ntwo.test 127.0.0.1\nthree.test 127.0.0.1\n";
  ASSERT_TRUE(cluster_->start()) << cluster_->logs();
  EXPECT_EQ(cluster_->ask(1, {"SET", "key", "first"}), "OK");
  move(1, 31);
  std::ofstream(names) << "one.test 127.0.0.31\ntwo.test 127.0.0.1\nthree.test 127.0.0.1\n";
  cluster_->node(1).launch();
  expect_whole("first");
  EXPECT_EQ(cluster_->ask(1, {"SET", "key", "second"}), "OK");
  for (int node = 1; node <= 3; ++node) move(node, 40 + node);
  std::ofstream(names) << "one.test 127.0.0.41\ntwo.test 127.0.0.42\nthree.test 127.0.0.43\n";
  for (int node = 1; node <= 3; ++node) cluster_->node(node).launch();
  expect_whole("second");
}

}  // namespace
}  // namespace kvorum::integration
