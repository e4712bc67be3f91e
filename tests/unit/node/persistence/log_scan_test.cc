// A scan reads the disk ahead of the commit. It must not give out records that left the log since.
#include "server/engine/log/log_scan.h"

#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class LogScanTest : public ThreeNodes {
 protected:
  // The former leader's log ends with an uncommitted record, and the scan stands before it.
  void SetUp() override {
    start_three();
    ASSERT_EQ(say(*leads, {"SET", "k", "committed"}), kOk);
    kept_ = log().last();
    isolate(*leads);
    send(*leads, {{"SET", "k", "dropped"}});
    run_ms(10);
    ASSERT_TRUE(wait_for([&] { return !log().leading(); }));
    log().recent().trim(0, kept_.lsn);  // so that the scan needs the disk
    ASSERT_EQ(log().last().lsn, kept_.lsn.next());
    scan_.emplace(leads->host, log(), storage::Lsn{0});
    ASSERT_EQ(read(kept_.lsn), LogScan::Stop::kWaits);
    ASSERT_TRUE(wait_for([&] { return read(kept_.lsn) == LogScan::Stop::kAtEnd; }));
    ASSERT_THAT(std::exchange(seen_, {}), testing::HasSubstr("committed"));
  }
  RecordLog& log() { return leads->node->log(); }
  LogScan::Stop read(storage::Lsn last) {
    return scan_->read(last, [&](const storage::RecordView& record) {
      seen_ += record.bytes;
      return true;
    });
  }

  storage::Position kept_;
  std::optional<LogScan> scan_;
  std::string seen_;
};

TEST_F(LogScanTest, ContinuesWithTheNewLeadersRecords) {
  ASSERT_EQ(say(*asked, {"SET", "k", "newer"}), kOk);
  const storage::Lsn last = leader()->node->log().last().lsn;
  heal();
  ASSERT_TRUE(wait_for([&] { return log().commit().lsn >= last; }));
  ASSERT_TRUE(wait_for([&] { return read(last) == LogScan::Stop::kAtEnd; }));
  EXPECT_THAT(seen_, testing::HasSubstr("newer"));
  EXPECT_THAT(seen_, testing::Not(testing::HasSubstr("dropped")));
}

TEST_F(LogScanTest, DropsRecordsThatASnapshotReplaced) {
  const storage::Position cut{kept_.term.next(), kept_.lsn.next()};
  log().install(leads->node->keyspace(), cut, log().last_hlc(), /*keep_log=*/false);
  EXPECT_EQ(read(cut.lsn), LogScan::Stop::kWaits);
  EXPECT_EQ(seen_, "");
}

TEST_F(LogScanTest, DropsRecordsThatTheDiskLost) {
  log().lose_tail(kept_, absl::ResourceExhaustedError("the disk is full"));
  EXPECT_EQ(read(kept_.lsn.next()), LogScan::Stop::kWaits);
  EXPECT_EQ(seen_, "");
}

}  // namespace
}  // namespace kvorum::server
