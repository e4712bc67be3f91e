// A collection that is built at once, against one that gets the same rows one by one.
#include "storage/values/tree_builder.h"

#include <gtest/gtest.h>

#include <string>

#include "storage/values/collection.h"

namespace kvorum::storage {
namespace {

// Sorted by score and name, with long runs of one score. Some fill a leaf, and some fields expire.
std::string numbered_rows(ValueType type, int first, int end) {
  std::string rows;
  for (int i = first; i < end; ++i) {
    const int score = i / 200;
    const std::string name =
        std::to_string(100'000 + i) + std::string(i % 301 == 0 ? 3000 : 0, 'x');
    append_row({.name = name,
                .value = "v",
                .score = static_cast<double>(score),
                .expiry_ms = type == ValueType::kHash && i % 700 == 1 ? 5 : 0},
               row_tail(type), rows);
  }
  return rows;
}

void add_one_by_one(ValueType type, const std::string& rows, Collection& collection) {
  std::string change;
  type == ValueType::kList ? begin_exchange(collection.size(), 0, change) : begin_put(change);
  collection.change(change + rows, nullptr);
}

void expect_same_collection(ValueType type, const Collection& built, const Collection& model) {
  ASSERT_EQ(built.size(), model.size());
  EXPECT_EQ(built.hash(), model.hash());
  EXPECT_EQ(built.encoded_bytes(), model.encoded_bytes());
  EXPECT_EQ(built.expiring_fields().size(), model.expiring_fields().size());
  const Elements& rows = built.elements();
  uint64_t rank = 0;
  for (auto place = model.elements().begin(); !place.at_end(); place.next(), ++rank) {
    ASSERT_EQ(rows.rank_of(rows.at_rank(rank)), rank);
    if (rows.order() != Elements::Order::kHash) {
      ASSERT_EQ(rows.at_rank(rank).bytes(), place.bytes());
    }
    if (type == ValueType::kList) continue;
    const auto found = built.by_name().find(place.row().name);
    ASSERT_TRUE(!found.at_end() && found.bytes() == place.bytes()) << rank;
  }
}

TEST(TreeBuilderTest, ABuiltCollectionEqualsAGrownOneAlsoAfterChanges) {
  using enum ValueType;
  for (const ValueType type : {kHash, kSet, kSortedSet, kList}) {
    for (const int size : {1, 2, 400, 9000}) {
      const std::string sorted = numbered_rows(type, 0, size);
      std::string again;  // a name for the second time, though the scores ascend
      append_row({.name = "100001", .value = "other", .score = 1e9}, row_tail(type), again);
      for (const std::string& rows :
           {sorted, sorted + again, numbered_rows(type, 9000, 9001) + sorted}) {
        const auto built = Collection::create_checked(type, 7, rows),
                   model = Collection::create(type, 7, {});
        add_one_by_one(type, rows, *model);
        expect_same_collection(type, *built, *model);
        for (Collection* each : {built.get(), model.get()}) {
          add_one_by_one(type, numbered_rows(type, size / 2, 2 * size), *each);
        }
        expect_same_collection(type, *built, *model);
      }
    }
  }
}

TEST(TreeBuilderTest, DeclinesARepeatedNameAndUnsortedScores) {
  const std::string rows = numbered_rows(ValueType::kSortedSet, 0, 1000);
  for (const Tree::Order order : {Tree::Order::kHash, Tree::Order::kScore}) {
    Tree tree(order, RowTail::kScore, 7);
    EXPECT_FALSE(build_tree(rows + numbered_rows(ValueType::kSortedSet, 5, 6), tree));
    EXPECT_EQ(tree.memory_bytes(), 0u);
    EXPECT_TRUE(build_tree(rows, tree));
    EXPECT_EQ(tree.size(), 1000u);
  }
}

}  // namespace
}  // namespace kvorum::storage
