// A witness frees a long record at its commit, and reads it from its log when it is needed.
#include "tests/unit/node/witness_fixture.h"

namespace kvorum::server {
namespace {

using WitnessLongRecordTest = WitnessFixture;

TEST_F(WitnessLongRecordTest, ItIsFreedAtItsCommitAndStillReachesALaggingDataNode) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness({{"backlog-size", "1mb"}}));
  kill(*other);
  ASSERT_EQ(say(*leads, {"SET", "long", std::string(9 << 20, 'v')}), "+OK\r\n");
  const storage::Lsn lsn = leads->node->log().last().lsn;
  const auto has_freed_it = [&] {
    const RecordLog& log = witness->node->log();
    return log.applied().lsn >= lsn && log.recent().bytes() < size_t{1} << 20;
  };
  EXPECT_TRUE(wait_for(has_freed_it));
  restart_as(*witness, /*as_witness=*/true);
  EXPECT_TRUE(wait_for(has_freed_it));

  const storage::Digest digest = leads->node->keyspace().digest();
  kill(*leads);
  open(*other);
  ms_until_leading(*other);
  EXPECT_EQ(other->node->keyspace().digest(), digest);
}

}  // namespace
}  // namespace kvorum::server
