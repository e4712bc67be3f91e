// Closing a removed segment frees its blocks, so the loop must leave that to the background thread.
#include "server/engine/log/segment_reader.h"

#include <optional>

#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class SegmentReaderTest : public ThreeNodes {
 protected:
  void SetUp() override {
    start_three();
    ASSERT_EQ(say(*leads, {"SET", "k", "v"}), kOk);
    run_jobs();
    files_before_ = leads->host.disk.open_files();
    reader_.emplace(leads->host);
    read_from_start();
    run_jobs();
    ASSERT_NE(reader_->take_slice(), nullptr);
    ASSERT_EQ(open_segments(), 1);
  }
  void read_from_start() {
    reader_->begin(leads->node->log().wal(), storage::Lsn{1}, 1, [] {});
  }
  void run_jobs() {
    while (leads->host.run_one(Lane::kReader)) {
    }
  }
  int open_segments() const { return leads->host.disk.open_files() - files_before_; }

  int files_before_ = 0;
  std::optional<SegmentReader> reader_;
};

TEST_F(SegmentReaderTest, ClosesItsSegmentInTheBackgroundWhenDestroyed) {
  reader_.reset();
  EXPECT_EQ(open_segments(), 1);
  run_jobs();
  EXPECT_EQ(open_segments(), 0);
}

TEST_F(SegmentReaderTest, ClosesItsSegmentInTheBackgroundWhenItGoesBack) {
  read_from_start();
  EXPECT_EQ(open_segments(), 1);
  run_jobs();
  EXPECT_EQ(open_segments(), 1);
}

}  // namespace
}  // namespace kvorum::server
