// LREM of elements that are scattered over a long list.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using ListRemoval = NodeFixture;

// Under the long key there are too many ranges for a change each, and neighbours are joined.
TEST_F(ListRemoval, LeavesTheOthersInOrder) {
  for (const std::string& key : {std::string("short"), std::string(20'000, 'k')}) {
    std::vector<std::string> all = {"RPUSH", key};
    std::vector<std::string> others = {"RPUSH", "others"};
    for (int i = 0; i < 3000; ++i) {
      const bool goes = i * i % 97 < 10;
      all.push_back(goes ? "goes" : std::to_string(i));
      if (!goes) others.push_back(all.back());
    }
    run({"FLUSHALL"});
    run(all);
    run(others);
    EXPECT_EQ(run({"LREM", key, "0", "goes"}),
              ":" + std::to_string(all.size() - others.size()) + "\r\n");
    restart();
    EXPECT_EQ(run({"LRANGE", key, "0", "-1"}), run({"LRANGE", "others", "0", "-1"}));
  }
}

}  // namespace
}  // namespace kvorum::server
