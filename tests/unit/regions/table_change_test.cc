#include "storage/regions/table_change.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "storage/regions/conflict.h"
#include "storage/values/row.h"

namespace kvorum::storage {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr RegionId kFirst{1}, kSecond{2}, kThird{3}, kFourth{4};

class TableChange : public testing::Test {
 protected:
  // Four regions, seen from the third. The first is the home of everything.
  TableChange() {
    table_.self = kThird;
    table_.stage = RegionStage::kMember;
    table_.regions.push_back({.id = kFirst, .name = "a", .admitted = {}});
    table_.homes.fill(kFirst);
    EXPECT_TRUE(admit(kSecond, "b") && admit(kThird, "c") && admit(kFourth, "d"));
  }

  bool admit(RegionId id, std::string_view name) {
    return change_table(table_, ItemKind::kAdmit, admit_text(id, name, {}), {Hlc{7}, kFirst});
  }
  bool home(uint32_t databases, RegionId id) {
    return change_table(table_, ItemKind::kHome, home_text(databases, id), {Hlc{8}, kFirst});
  }
  bool remove(RegionId id, RegionId by) {
    return change_table(table_, ItemKind::kRemoved, removed_text(id), {Hlc{9}, by});
  }

  RegionTable table_;
};

TEST_F(TableChange, ARemovalIsCompleteWhenAllRemainingRegionsHaveSaidSo) {
  ASSERT_TRUE(remove(kFirst, kSecond));
  EXPECT_THAT(unconfirmed_removals(table_), ElementsAre(kFirst));
  ASSERT_TRUE(remove(kFirst, kThird));
  EXPECT_THAT(unconfirmed_removals(table_), IsEmpty());
  EXPECT_EQ(table_.count(), 4U);
  EXPECT_EQ(table_.primary(), kFirst);
  ASSERT_TRUE(remove(kFirst, kFourth));
  EXPECT_EQ(table_.count(), 3U);
  EXPECT_EQ(table_.primary(), kSecond);
  EXPECT_EQ(table_.homes[0], kSecond);
}

TEST_F(TableChange, TwoRemovalsEndTogether) {
  ASSERT_TRUE(remove(kFirst, kThird) && remove(kSecond, kThird) && remove(kFirst, kFourth));
  EXPECT_FALSE(table_.find(kFirst)->gone) << "the fourth may still get its records from the second";
  ASSERT_TRUE(remove(kSecond, kFourth));
  EXPECT_EQ(table_.count(), 2U);
  EXPECT_EQ(table_.primary(), kThird);
}

TEST_F(TableChange, ARegionThatIsRemovedStopsAndInheritsNothing) {
  ASSERT_TRUE(remove(kThird, kFirst) && remove(kThird, kSecond) && remove(kThird, kFourth));
  EXPECT_EQ(table_.stage, RegionStage::kRemoved);
  EXPECT_EQ(table_.count(), 4U);
}

TEST_F(TableChange, WhatContradictsTheTableChangesNothing) {
  ASSERT_TRUE(home(1, kNoRegion));
  const RegionTable before = table_;
  EXPECT_FALSE(admit(kFourth, "e")) << "the id is taken";
  EXPECT_FALSE(admit(RegionId{5}, "no name"));
  EXPECT_FALSE(home(3, kSecond)) << "sharing is for good";
  EXPECT_FALSE(home(2, RegionId{9}));
  EXPECT_FALSE(home(table_bit(kSystemDatabase), kNoRegion));
  EXPECT_FALSE(remove(kSecond, kSecond));
  EXPECT_FALSE(remove(RegionId{9}, kSecond));
  EXPECT_FALSE(
      change_table(table_, ItemKind::kRemoved, removed_text(kFirst) + "x", {Hlc{9}, kSecond}));
  EXPECT_EQ(table_, before);
}

TEST(ConflictReport, IsReadAsWrittenAndNotWhenCutShort) {
  std::string rows;
  append_row({.name = "field", .value = "lost"}, RowTail::kValue, rows);
  const std::string bytes = encode(Conflict{.database = 3,
                                            .key = "key",
                                            .element = "field",
                                            .loser = {Hlc{5}, kSecond},
                                            .winner = {Hlc{6}, kFirst},
                                            .type = ValueType::kHash,
                                            .value = rows});
  const Conflict conflict = decode_conflict(bytes).value_or(Conflict());
  EXPECT_EQ(conflict.element, "field");
  EXPECT_EQ(conflict.value, rows);
  EXPECT_EQ(encode(conflict), bytes);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(decode_conflict(bytes.substr(0, size)).has_value()) << size;
  }
}

}  // namespace
}  // namespace kvorum::storage
