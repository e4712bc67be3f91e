#include "server/engine/log/recent_records.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/log/record.h"

namespace kvorum::server {
namespace {

using storage::Lsn;
using storage::Position;
using storage::Term;
using testing::ElementsAre;
using testing::SizeIs;

class RecentRecordsTest : public testing::Test {
 protected:
  RecentRecordsTest() { records_.reset({Term{1}, Lsn{10}}); }

  void append(uint64_t lsn, uint64_t term = 1, size_t bytes = 10) {
    storage::RecordHeader header;
    header.lsn = Lsn{lsn};
    header.term = Term{term};
    header.stamp.hlc = storage::Hlc{lsn};
    header.kind = storage::RecordKind::kEffects;
    std::string encoded;
    storage::encode_record(incarnation_, header, std::string(bytes, 'x'), encoded);
    records_.append(header, encoded);
    sizes_[lsn] = encoded.size();
  }
  std::vector<uint64_t> lsns(uint64_t after, uint64_t last) {
    std::vector<uint64_t> result;
    records_.for_each(Lsn{after}, Lsn{last}, [&](const storage::RecordView& record) {
      result.push_back(record.header.lsn.value());
      return true;
    });
    return result;
  }

  const storage::Incarnation incarnation_{7};
  RecentRecords records_;
  std::map<uint64_t, size_t> sizes_;
};

TEST_F(RecentRecordsTest, BeginsWithNothingAfterItsBase) {
  EXPECT_EQ(records_.last(), (Position{Term{1}, Lsn{10}}));
  EXPECT_FALSE(records_.from(Lsn{10}).has_value());
  EXPECT_FALSE(records_.from(Lsn{11}).has_value());
}

TEST_F(RecentRecordsTest, GivesTheRecordsOfABlockFromAnyOfThemOn) {
  for (uint64_t lsn = 11; lsn <= 14; ++lsn) append(lsn);
  const auto all = records_.from(Lsn{11});
  ASSERT_TRUE(all.has_value());
  EXPECT_EQ(all->previous, (Position{Term{1}, Lsn{10}}));
  EXPECT_EQ(all->last, (Position{Term{1}, Lsn{14}}));
  const auto rest = records_.from(Lsn{13});
  ASSERT_TRUE(rest.has_value());
  EXPECT_EQ(rest->previous, (Position{Term{1}, Lsn{12}}));
  EXPECT_EQ(rest->bytes->size(), sizes_[13] + sizes_[14]);
}

TEST_F(RecentRecordsTest, GivesGroupsOfRecordsToo) {
  for (uint64_t lsn = 11; lsn <= 50; ++lsn) append(lsn);
  const auto groups = [&](size_t most) {
    std::vector<std::vector<uint64_t>> result;
    records_.for_each_group(Lsn{12}, Lsn{50}, [&](std::span<const storage::RecordView> records) {
      result.emplace_back();
      for (const auto& record : records) result.back().push_back(record.header.lsn.value());
      return result.size() < most;
    });
    return result;
  };
  EXPECT_THAT(groups(9), ElementsAre(lsns(12, 28), lsns(28, 44), lsns(44, 50)));
  EXPECT_THAT(groups(1), ElementsAre(lsns(12, 28)));
  EXPECT_THAT(groups(3), SizeIs(3));
}

TEST_F(RecentRecordsTest, ALongRecordIsTakenOverAsABlockOfItsOwn) {
  append(11);
  storage::RecordHeader header;
  header.lsn = Lsn{12};
  header.term = Term{2};
  const auto encoded = std::make_shared<std::string>();
  storage::encode_record(incarnation_, header, std::string(100'000, 'x'), *encoded);
  records_.append(header, encoded);
  append(13, 2);
  EXPECT_EQ(records_.from(Lsn{12})->bytes, encoded);
  EXPECT_EQ(records_.from(Lsn{12})->previous, (Position{Term{1}, Lsn{11}}));
  EXPECT_EQ(records_.from(Lsn{12})->last, (Position{Term{2}, Lsn{12}}));
  EXPECT_EQ(records_.from(Lsn{13})->first, Lsn{13});
  EXPECT_EQ(lsns(10, 13), (std::vector<uint64_t>{11, 12, 13}));
}

TEST_F(RecentRecordsTest, TheUnusedCapacityOfALongRecordCountsAgainstTheLimit) {
  storage::RecordHeader header;
  header.lsn = Lsn{11};
  const auto encoded = std::make_shared<std::string>();
  encoded->reserve(200'000);
  storage::encode_record(incarnation_, header, std::string(100'000, 'x'), *encoded);
  records_.append(header, encoded);
  append(12);
  append(13, 1, 100'000);
  records_.trim(350'000, Lsn::max());
  EXPECT_EQ(records_.base().lsn, Lsn{10});
  records_.trim(250'000, Lsn::max());
  EXPECT_EQ(records_.base().lsn, Lsn{11});
  records_.trim(150'000, Lsn::max());
  EXPECT_EQ(records_.base().lsn, Lsn{11});
}

TEST_F(RecentRecordsTest, AClosedBlockIsNeverChanged) {
  append(11);
  records_.close_block();
  const auto first = records_.from(Lsn{11});
  append(12);
  EXPECT_EQ(first->bytes->size(), sizes_[11]);
  EXPECT_EQ(records_.from(Lsn{12})->previous, (Position{Term{1}, Lsn{11}}));
}

TEST_F(RecentRecordsTest, ABatchJoinsShortBlocksButCopiesNoLongOne) {
  for (const uint64_t lsn : {11u, 12u, 13u, 14u, 15u}) {
    append(lsn, 1, lsn == 14 ? 70'000 : 100);
    if (lsn != 11) records_.close_block();
  }
  const auto joined = records_.batch(Lsn{12}, Lsn{15});
  EXPECT_EQ(joined->previous.lsn, Lsn{11});
  EXPECT_EQ(joined->last.lsn, Lsn{13});
  EXPECT_EQ(*joined->bytes, *records_.from(Lsn{12})->bytes + *records_.from(Lsn{13})->bytes);
  EXPECT_EQ(records_.batch(Lsn{11}, Lsn{12})->bytes, records_.from(Lsn{11})->bytes);
  EXPECT_EQ(records_.batch(Lsn{14}, Lsn{15})->bytes, records_.from(Lsn{14})->bytes);
  EXPECT_FALSE(records_.batch(Lsn{11}, Lsn{11}).has_value());
}

TEST_F(RecentRecordsTest, AShortBlockAfterALongOneKeepsLittleRoom) {
  append(11, 1, 60'000);
  records_.close_block();
  append(12);
  records_.close_block();
  EXPECT_LE(records_.from(Lsn{12})->bytes->capacity(), 2 * sizes_[12]);
}

TEST_F(RecentRecordsTest, TruncationGivesBackTheBytesItForgets) {
  append(11);
  records_.close_block();
  append(12);
  append(13);
  append(14, 2);
  const auto shipped = records_.from(Lsn{12});
  EXPECT_EQ(records_.truncate(Lsn{12}).size(), sizes_[13] + sizes_[14]);
  EXPECT_EQ(records_.last(), (Position{Term{1}, Lsn{12}}));
  EXPECT_EQ(shipped->bytes->size(), sizes_[12] + sizes_[13] + sizes_[14]);
  append(13, 3);
  EXPECT_EQ(lsns(10, 13), (std::vector<uint64_t>{11, 12, 13}));
  EXPECT_EQ(records_.header_of(Lsn{13}).term, Term{3});
  EXPECT_EQ(records_.truncate(Lsn{10}).size(), sizes_[11] + sizes_[12] + sizes_[13]);
  EXPECT_EQ(records_.bytes(), 0u);
}

TEST_F(RecentRecordsTest, TrimmingKeepsWhatIsNeeded) {
  for (uint64_t lsn = 11; lsn <= 20; ++lsn) {
    append(lsn);
    records_.close_block();
  }
  records_.trim(0, Lsn{15});
  EXPECT_EQ(records_.base(), (Position{Term{1}, Lsn{14}}));
  EXPECT_EQ(lsns(14, 20).size(), 6u);
  EXPECT_EQ(lsns(16, 18), (std::vector<uint64_t>{17, 18}));
}

}  // namespace
}  // namespace kvorum::server
