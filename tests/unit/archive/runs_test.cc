// An archive that is read through its runs must seem the same as one whose objects are all listed.
#include "storage/archive/runs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "base/text.h"
#include "storage/archive/archive.h"
#include "storage/archive/continuation.h"
#include "storage/restore/archive_point.h"
#include "storage/restore/archive_restore.h"
#include "tests/support/archived_log.h"
#include "tests/support/faulty_store.h"

namespace kvorum::storage {
namespace {

class RunsTest : public testing::TestWithParam<unsigned> {
 protected:
  // Record n is of minute 3 * n.
  RunsTest() {
    for (int i = 0; i < 200; ++i) {
      log_.now_ms += 179'000;
      log_.write(1);
    }
    log_.put_snapshot(*store_, 1, 0);
  }

  std::vector<ArchiveObject> put_each_record() {
    std::vector<ArchiveObject> objects;
    for (uint64_t lsn = 1; lsn < 200; ++lsn) objects.push_back(log_.put_log(*store_, lsn, lsn + 1));
    return objects;
  }
  ArchiveFolder folder(ListedHours listed = ListedHours::kFewest) {
    return read_archive_folder(access_, log_.writer.incarnation, listed).value();
  }
  void sum_up(uint64_t tip, ListedHours listed = ListedHours::kFewest) {
    ASSERT_TRUE(update_runs(*store_, folder(listed), log_.mark(tip)).ok());
  }
  void lose(const ArchiveObject& object) {
    ASSERT_TRUE(store_->remove(object.folder(), std::vector{object.name()}).ok());
  }
  static std::string outline(const ArchiveFolder& folder) {
    std::string text;
    for (const ArchiveChain& chain : folder.chains()) {
      text += base::concat("\ntip ", chain.tip.lsn.value());
      for (const ArchiveSpan& span : chain.spans) text += ", " + span_text(span);
    }
    return text;
  }
  std::string keys_at_time_of(uint64_t lsn) {
    base::Progress hidden(false);
    const Point point{.lsn = {}, .unix_ms = ArchivedLog::kStartMs + lsn * 180'000};
    const auto data = restore_archive_data(access_, {"", point}, hidden);
    return data.ok() ? std::to_string(data->keyspace->size(0)) : data.status().ToString();
  }

  FaultyBucket bucket_;
  SimulatedDisk disk_;
  const std::shared_ptr<ArchiveStore> store_ = bucket_.connect(disk_);
  ArchivedLog log_{disk_, "data", 1};
  const ArchiveAccess access_{*store_, disk_, "data"};
};

TEST_F(RunsTest, OnlyTheNewestHourIsListed) {
  put_each_record();
  sum_up(200);
  int listings = 0;
  bucket_.on_list = [&](const std::string&, ArchiveStore::Depth depth) {
    EXPECT_EQ(depth, ArchiveStore::Depth::kFolder);
    ++listings;
  };
  const ArchiveFolder found = folder();
  EXPECT_EQ(listings, 3);
  EXPECT_EQ(found.objects().size(), 12u);
  bucket_.on_list = nullptr;
  EXPECT_EQ(find_continuations(found).at(0).log_bytes_since,
            find_continuations(folder(ListedHours::kAll)).at(0).log_bytes_since);
}

TEST_F(RunsTest, ALossBehindARunIsNamedByARestoreAndFoundByTheCheck) {
  const ArchiveObject lost = put_each_record()[49];
  sum_up(200);
  lose(lost);
  EXPECT_EQ(keys_at_time_of(49), "49");
  EXPECT_THAT(keys_at_time_of(55), testing::HasSubstr("the log after lsn 50 is missing"));
  EXPECT_THAT(keys_at_time_of(150), testing::HasSubstr("--until 50,"));
  sum_up(200, ListedHours::kSinceSnapshot);
  EXPECT_FALSE(folder().chains()[0].can_restore_tip());
}

TEST_F(RunsTest, ARunShowsThatTheNewestHoursAreLost) {
  const std::vector<ArchiveObject> objects = put_each_record();
  sum_up(200);
  for (const ArchiveObject& each : std::span(objects).subspan(178)) {
    lose(each);
    store_->remove_folder(each.folder());
  }
  EXPECT_THAT(keys_at_time_of(200), testing::HasSubstr("the log after lsn 179 is missing"));
}

TEST_F(RunsTest, EachListingMayMissAnObjectThatIsUploadedMeanwhile) {
  uint64_t missed = 1;
  bucket_.on_list = [&](const std::string&, ArchiveStore::Depth depth) {
    if (depth != ArchiveStore::Depth::kTree) return;
    log_.put_log(*store_, missed, missed + 1);
    log_.put_log(*store_, missed + 1, missed + 2);
    missed += 2;
    log_.put_log(*store_, missed + 1, missed + 2);
  };
  EXPECT_EQ(keys_at_time_of(200), "5");
}

TEST_P(RunsTest, GiveTheSameSpansAndRestoresWhateverHappensToThem) {
  std::mt19937 random(GetParam());
  uint64_t tip = 1, cut = 1;
  while (tip < 190) {
    if (random() % 10 == 0) log_.put_log(*store_, tip, tip + 1 + random() % 4);  // a deposed leader
    const uint64_t before = std::exchange(tip, tip + 1 + random() % 3);
    log_.put_log(*store_, before, tip);
    if (random() % 12 == 0) log_.put_snapshot(*store_, cut += 1 + random() % (tip - cut), tip);
    if (random() % 50 == 0) {  // a gap
      log_.put_snapshot(*store_, cut = tip + 5, tip);
      tip = cut;
    }
    if (random() % 4 != 0) continue;
    const ArchiveFolder found = folder(static_cast<ListedHours>(random() % 2));
    bucket_.draw_fault = [&] { return FaultyBucket::Fault(random() % 4 == 0 ? random() % 5 : 0); };
    update_runs(*store_, found, log_.mark(tip)).IgnoreError();
    bucket_.draw_fault = [] { return FaultyBucket::Fault::kNone; };
    if (random() % 3 == 0) bucket_.deliver_late(random());
    ASSERT_EQ(outline(folder()), outline(folder(ListedHours::kAll)));
  }
  sum_up(tip);
  const ArchiveFolder all = folder(ListedHours::kAll);
  EXPECT_LT(folder().objects().size(), all.objects().size());
  const ArchiveSpan& span = all.chains()[0].spans.back();
  for (uint64_t lsn = span.first().lsn.value(); lsn <= tip; lsn += 1 + random() % 20)
    EXPECT_EQ(keys_at_time_of(lsn), std::to_string(lsn));
}
INSTANTIATE_TEST_SUITE_P(Seeds, RunsTest, testing::Range(0u, 30u));

}  // namespace
}  // namespace kvorum::storage
