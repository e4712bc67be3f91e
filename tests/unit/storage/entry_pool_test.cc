#include "storage/keyspace/entry_pool.h"

#include <gtest/gtest.h>

#include <string>

#include "storage/keyspace/keyspace.h"
#include "tests/unit/storage/keyspace_model.h"

namespace kvorum::storage {
namespace {

TEST(EntryPoolTest, ABlockFitsEveryEntryOfItsClass) {
  for (size_t bytes = sizeof(Entry); bytes <= EntryPool::kMaxBlockBytes; ++bytes) {
    ASSERT_NE(EntryPool::class_of(bytes), 0);
    ASSERT_GE(EntryPool::block_bytes(bytes), bytes);
    ASSERT_EQ(EntryPool::class_of(bytes) == EntryPool::class_of(bytes - 1),
              EntryPool::block_bytes(bytes) == EntryPool::block_bytes(bytes - 1));
  }
  EXPECT_EQ(EntryPool::class_of(EntryPool::kMaxBlockBytes + 1), 0);
}

TEST(EntryPoolTest, AReplacedEntryIsReusedAfterItsCommitAndNotBefore) {
  Keyspace keyspace(1);
  uint64_t hlc = 0;
  const auto set = [&](std::string_view key, std::string_view value, Inverse& inverse) {
    keyspace.apply({.kind = EffectKind::kSet, .key = key, .value = value}, stamp_at(++hlc),
                   inverse);
    return keyspace.find(0, key);
  };
  Inverse replacement;
  Inverse others;
  const Entry* first = set("a", "one", others);
  set("a", "two", replacement);
  EXPECT_NE(set("b", "one", others), first);
  EXPECT_EQ(first->string(), "one");
  keyspace.commit(replacement);
  EXPECT_NE(set("c", std::string(100, 'x'), others), first) << "it would not fit";
  EXPECT_EQ(set("d", "a bit longer", others) == first, !base::kAddressSanitizer);
  EXPECT_EQ(keyspace.find(0, "d")->string(), "a bit longer");
  EXPECT_EQ(keyspace.find(0, "a")->string(), "two");
}

}  // namespace
}  // namespace kvorum::storage
