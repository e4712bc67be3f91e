// Collections against plain models: random changes, everything taken back, hashes equal to those
// computed afresh, whatever the form.
#include "storage/values/collection.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "storage/values/digest.h"
#include "storage/values/inline_rows.h"
#include "storage/values/list_hash.h"
#include "tests/support/collection_model.h"
#include "tests/support/random.h"

namespace kvorum::storage {
namespace {

using simulation::Random;

constexpr uint64_t kHashSeed = 11;

std::string contents_of(const LargeValue& collection) {
  std::string rows;
  collection.visit_encoded([&](std::string_view piece) { rows += piece; });
  return rows;
}

class CollectionTest : public testing::TestWithParam<uint64_t> {
 protected:
  Random random_{GetParam()};
};

TEST_P(CollectionTest, WhatIsTakenBackIsAsBefore) {
  for (const ValueType type :
       {ValueType::kHash, ValueType::kSet, ValueType::kList, ValueType::kSortedSet}) {
    SCOPED_TRACE(static_cast<int>(type));
    const auto collection = Collection::create(type, kHashSeed, {});
    struct Step {
      std::string undo;
      uint64_t hash = 0;
      uint64_t size = 0;
      LargeValue::Reference copy;  // sometimes: it is not changed with the original
      std::string contents;
    };
    std::vector<Step> steps;
    for (int i = 0; i < 1500; ++i) {
      Step& step = steps.emplace_back();
      step.hash = collection->hash();
      step.size = collection->size();
      if (i % 40 == 0) {
        step.copy = collection->clone();
        step.contents = contents_of(*collection);
        EXPECT_EQ(hash_rows(type, kHashSeed, step.contents).hash, collection->hash());
        EXPECT_EQ(Collection::create(type, kHashSeed, step.contents)->hash(), collection->hash());
        EXPECT_EQ(step.contents.size(), collection->encoded_bytes());
        if (type == ValueType::kSortedSet) {
          std::string scanned;
          collection->by_name().scan(
              0, SIZE_MAX, [&](const Row& row) { append_row(row, RowTail::kScore, scanned); });
          EXPECT_TRUE(print_rows(type, parse_rows(type, scanned)) == step.contents);
        }
      }
      const std::string change =
          random_change(type, collection->size(), [this](uint64_t n) { return random_.below(n); });
      ASSERT_TRUE(is_change(type, change));
      collection->change(change, &step.undo);
    }
    for (; !steps.empty(); steps.pop_back()) {
      const Step& step = steps.back();
      collection->undo(step.undo);
      ASSERT_EQ(collection->hash(), step.hash);
      ASSERT_EQ(collection->size(), step.size);
      if (step.copy == nullptr) continue;
      EXPECT_EQ(contents_of(*step.copy), step.contents);
      if (type == ValueType::kList || type == ValueType::kSortedSet) {
        EXPECT_EQ(contents_of(*collection), step.contents);
      }
    }
    EXPECT_EQ(collection->size(), 0u);
    EXPECT_EQ(collection->memory_bytes(), Collection::create(type, kHashSeed, {})->memory_bytes());
  }
}

TEST_P(CollectionTest, InlineRowsChangeAsATreeDoes) {
  for (const ValueType type :
       {ValueType::kHash, ValueType::kSet, ValueType::kList, ValueType::kSortedSet}) {
    std::string rows;
    int compared = 0;
    for (int i = 0; i < 500; ++i) {
      const auto tree = Collection::create(type, kHashSeed, rows);
      const std::string change =
          random_change(type, tree->size(), [this](uint64_t n) { return random_.below(n); });
      InlineRows few(type, kHashSeed, rows);
      if (i % 4 != 0) few.keep_hash(few.hash());
      if (!few.change(change)) continue;
      tree->change(change, nullptr);
      rows = few.rows();
      ASSERT_EQ(rows, contents_of(*tree));
      ASSERT_EQ(few.hash().hash, tree->hash());
      ASSERT_EQ(few.hash().rows, tree->size());
      ++compared;
    }
    EXPECT_GT(compared, 50);
  }
}

TEST_P(CollectionTest, AListKeepsItsHashThroughExchangesOfLongRanges) {
  const auto list = Collection::create(ValueType::kList, kHashSeed, {});
  std::vector<std::string> model;
  for (int i = 0; i < 100; ++i) {
    const uint64_t rank = random_.below(model.size() + 1);
    const uint64_t removed = random_.below(model.size() - rank + 1) >> random_.below(12);
    std::vector<std::string> added(i % 3 == 0 ? removed : random_.below(300));
    std::string change;
    begin_exchange(rank, removed, change);
    for (std::string& row : added) {
      append_row({.name = std::string(random_.below(60), 'e')}, RowTail::kNothing, row);
      change += row;
    }
    list->change(change, nullptr);
    const auto first = model.begin() + static_cast<ptrdiff_t>(rank);
    model.insert(model.erase(first, first + static_cast<ptrdiff_t>(removed)), added.begin(),
                 added.end());
    std::string rows;
    for (const std::string& row : model) rows += row;
    ASSERT_EQ(contents_of(*list), rows);
    ASSERT_EQ(list->hash(), hash_rows(ValueType::kList, kHashSeed, rows).hash);
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, CollectionTest, testing::Range<uint64_t>(0, 10));

TEST(CollectionHashTest, OfAListCoversItsOrder) {
  std::string ab;
  std::string ba;
  for (const auto& [name, other] : {std::pair("a", "b"), std::pair("b", "a")}) {
    append_row({.name = name}, RowTail::kNothing, ab);
    append_row({.name = other}, RowTail::kNothing, ba);
  }
  EXPECT_NE(hash_rows(ValueType::kList, kHashSeed, ab).hash,
            hash_rows(ValueType::kList, kHashSeed, ba).hash);
  EXPECT_EQ(hash_rows(ValueType::kSet, kHashSeed, ab).hash,
            hash_rows(ValueType::kSet, kHashSeed, ba).hash);
}

TEST(CollectionHashTest, OfAListIsTheSumThatTheFormatDefines) {
  std::string rows;
  uint64_t sum = 0;
  for (uint64_t i = 0; i < 520; ++i) {
    std::string row;
    append_row({.name = std::to_string(i)}, RowTail::kNothing, row);
    rows += row;
    const uint64_t hash = list_hash::reduce(hash_key(row, kHashSeed));
    sum = list_hash::add(sum, list_hash::multiply(hash, list_hash::power(list_hash::kBase, i)));
    ASSERT_EQ(hash_rows(ValueType::kList, kHashSeed, rows).hash, sum) << i;
  }
}

TEST(CollectionChangeTest, BytesThatAreNoneAreRefused) {
  std::string put;
  begin_put(put);
  append_row({.name = "field", .value = "value"}, RowTail::kValue, put);
  EXPECT_TRUE(is_change(ValueType::kHash, put));
  EXPECT_FALSE(is_change(ValueType::kString, put));
  EXPECT_FALSE(is_change(ValueType::kList, put));
  for (size_t size = 0; size < put.size(); ++size) {
    EXPECT_EQ(is_change(ValueType::kHash, put.substr(0, size)), size == 1) << size;
  }
}

TEST(CollectionChangeTest, OnlyZerosLoseTheirSign) {
  const auto put_of = [](double zero) {
    std::string put;
    begin_put(put);
    for (const double score : {zero, -1.0, zero, 1.0}) {
      append_row({.name = "member", .score = score}, RowTail::kScore, put);
    }
    return put;
  };
  std::string put = put_of(-0.0);
  EXPECT_TRUE(is_change(ValueType::kSortedSet, put));
  EXPECT_NE(put, put_of(0));
  clear_signs_of_zeros(put, 1);
  EXPECT_EQ(put, put_of(0));
}

}  // namespace
}  // namespace kvorum::storage
