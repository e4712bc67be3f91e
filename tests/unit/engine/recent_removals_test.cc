#include "server/engine/log/recent_removals.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <utility>

namespace kvorum::server {
namespace {

using storage::Lsn;

TEST(RecentRemovalsTest, NamesExactlyTheUncommittedRemovalsOfAModel) {
  std::mt19937_64 random(1);
  RecentRemovals removals;
  std::map<std::pair<int, std::string>, uint64_t> model;
  uint64_t last = 0, commit = 0, of_all_keys = 0;
  for (int step = 0; step < 100'000; ++step) {
    const std::pair key(static_cast<int>(random() % 2), std::to_string(random() % 50));
    const uint64_t action = random() % 1000;
    if (action == 0) {
      removals.add_all_keys(Lsn{of_all_keys = ++last});
    } else if (action < 50) {
      commit += random() % (last - commit + 1);
      removals.forget_until(Lsn{commit});
    } else if (action < 700) {
      last += last == commit ? 1 : random() % 2;
      removals.add(key.first, key.second, Lsn{model[key] = last});
    } else {
      ASSERT_EQ(std::max(removals.newest_of(key.first, key.second).value(), commit),
                std::max({model[key], of_all_keys, commit}));
    }
  }
}

}  // namespace
}  // namespace kvorum::server
