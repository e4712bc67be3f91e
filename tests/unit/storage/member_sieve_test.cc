#include "storage/values/member_sieve.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "storage/values/tree.h"

namespace kvorum::storage {
namespace {

// Among the names are the empty one, and some that fill a leaf.
Tree set_of_multiples(int factor, int below) {
  Tree set(Elements::Order::kHash, RowTail::kNothing, /*seed=*/7);
  for (int i = 0; i < below; i += factor) {
    const std::string name =
        i == 0 ? "" : std::string(i % 97 == 0 ? 1500 : i % 5, 'x') + std::to_string(i);
    std::string bytes;
    append_row({.name = name}, RowTail::kNothing, bytes);
    set.insert(bytes);
  }
  return set;
}

TEST(MemberSieveTest, GivesWhatASearchForEachMemberGivesInTheSameOrder) {
  for (const int size : {0, 10, 100, 1024, 9000}) {
    for (const int other_size : {0, 10, 2000, 30'000}) {
      const Tree set = set_of_multiples(2, size), kept = set_of_multiples(3, other_size),
                 dropped = set_of_multiples(5, other_size);
      std::vector<std::string_view> expected;
      for (auto place = set.begin(); !place.at_end(); place.next()) {
        const std::string_view name = place.row().name;
        if (!kept.find(name).at_end() && dropped.find(name).at_end()) expected.push_back(name);
      }
      for (const uint64_t batch : {1, 40, 100'000}) {
        std::vector<std::string_view> names;
        base::LongLoop loop;
        for (MemberSieve sieve(set, loop); sieve.next_batch(batch);) {
          ASSERT_LE(sieve.members().size(), batch);
          sieve.keep_members_of(kept);
          sieve.drop_members_of(dropped);
          for (const auto& member : sieve.members()) names.push_back(member.name());
        }
        EXPECT_EQ(names, expected) << size << " " << other_size << " " << batch;
      }
    }
  }
}

}  // namespace
}  // namespace kvorum::storage
