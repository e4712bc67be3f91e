// A cluster of the build before, whose nodes are replaced under load.
#pragma once

#include <signal.h>

#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "tests/integration/cluster_load_fixture.h"

namespace kvorum::integration {

// The program of the build before; CMakeLists.txt runs the tests with several.
inline const char* earlier_server() {
  const char* const path = std::getenv("KVORUM_EARLIER_SERVER");
  CHECK(path != nullptr);
  return path;
}

class UpgradeFixture : public ClusterLoadFixture {
 protected:
  static constexpr int kWriters = 6;
  // So small that snapshots are taken, and sent between builds.
  inline static const ClusterProcess::Flags kFlags =
      steady_and({"--snapshot-wal-size", "1mb", "--cluster-secret", "of the upgrade"});

  // Three nodes of the build before, and clients that write at all of them.
  void start_earlier(const std::vector<Surroundings>& surroundings = std::vector<Surroundings>(3)) {
    cluster_ =
        std::make_unique<ClusterProcess>(surroundings, flags_, ClusterProcess::Links::kDirect);
    for (int node = 1; node <= 3; ++node) {
      cluster_->node(node).replace_program(earlier_server());
    }
    ASSERT_TRUE(cluster_->start()) << cluster_->logs();
    ASSERT_NO_FATAL_FAILURE(start_load(kWriters));
  }

  void replace(int node, const char* program) {
    SCOPED_TRACE(base::concat("node ", node, " becomes ", program));
    EXPECT_EQ(cluster_->node(node).stop(SIGTERM), (Exit{0, 0})) << cluster_->logs();
    ASSERT_NO_FATAL_FAILURE(expect_progress());
    cluster_->node(node).replace_program(program);
    ASSERT_TRUE(cluster_->start(node)) << cluster_->logs();
    ASSERT_NO_FATAL_FAILURE(expect_progress());
  }

  ClusterProcess::Flags flags_ = kFlags;
};

}  // namespace kvorum::integration
