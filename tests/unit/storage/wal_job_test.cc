// What a write job is made of, and which jobs are brief.
#include "storage/log/wal_job.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "storage/disk/crc32c.h"
#include "tests/support/log_driver.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::storage {
namespace {

TEST(BatchRecordsTest, SharedAndCopiedRecordsGiveTheBytesAndChecksumOfOneBuffer) {
  const Incarnation incarnation = test_identity().incarnation;
  std::mt19937 random(1);
  BatchRecords batch;
  std::vector<std::string> model;
  for (uint32_t step = 0; step < 500; ++step) {
    const std::string payload(random() % (size_t{1} << step % 21), static_cast<char>(step));
    encode_record(incarnation, {}, payload, model.emplace_back());
    if (random() % 2 == 0) {
      batch.append(model.back());
    } else {
      batch.append(std::make_shared<const std::string>(model.back()));
    }
    if (random() % 4 == 0) {
      model.resize(random() % (model.size() + 1));
      batch.keep_first(model.size());
    }
    std::vector<std::string_view> pieces;
    batch.gather(pieces);
    std::string expected, gathered;
    for (const std::string& record : model) expected += record;
    for (const std::string_view piece : pieces) gathered += piece;
    ASSERT_TRUE(gathered == expected) << step;
    ASSERT_EQ(batch.bytes(), expected.size());
    ASSERT_EQ(batch.checksum(incarnation, step), crc32c(expected, step));
  }
}

TEST(WriteJobTest, ABriefJobOnlyWritesAndMostUnsyncedOnesAreBrief) {
  SimulatedDisk disk;
  WalOptions options;
  options.directory = "data";
  options.segment_bytes = 100 * kFrameUnitBytes;
  options.marks_end = true;
  LogDriver log(disk, options);
  ASSERT_TRUE(log.start().ok());
  bool brief = false;
  disk.set_fault([&brief](DiskOperation operation, const std::string& path) {
    EXPECT_TRUE(!brief || operation == DiskOperation::kWrite) << path;
    return absl::OkStatus();
  });
  uint64_t now_ms = 0;
  for (const auto policy : {FsyncPolicy::kEverySecond, FsyncPolicy::kAlways, FsyncPolicy::kNever}) {
    log.wal().set_fsync(policy);
    int brief_jobs = 0;
    for (int i = 1; i <= 500; ++i) {
      log.append("record");
      if (i % 70 == 0) log.wal().request_sync();
      if (i % 90 == 0) log.wal().save_hard_state({Term{1}, NodeId{1}});
      auto job = log.wal().take_job(now_ms += 20);
      brief = job->is_brief();
      job->run();
      brief_jobs += std::exchange(brief, false) ? 1 : 0;
      ASSERT_TRUE(log.wal().finish(std::move(job)).status.ok());
      if (auto sync = log.wal().take_sync_job()) {
        sync->run();
        log.wal().finish(std::move(sync));
      }
    }
    EXPECT_TRUE(policy == FsyncPolicy::kAlways ? brief_jobs == 0 : brief_jobs > 450) << brief_jobs;
  }
  disk.set_fault(nullptr);
}

}  // namespace
}  // namespace kvorum::storage
