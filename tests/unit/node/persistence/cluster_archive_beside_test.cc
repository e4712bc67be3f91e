// A running cluster notes the other histories of its archive, so that none passes for its
// replacement.
#include "server/engine/persistence/persistence.h"
#include "tests/unit/node/persistence/cluster_archive_fixture.h"

namespace kvorum::server {
namespace {

TEST_F(ClusterArchive, AnIdleClusterNotesAnotherHistoryOnceTheStoreTakesIt) {
  begin();
  write();
  idle_seconds(70);
  storage::Incarnation drill;
  drill.fill(3);
  const auto is_noted = [&] {
    const storage::Incarnation& own = leads->node->persistence().incarnation();
    return storage::read_archive_folder(access(), own).value().ran_beside(drill);
  };
  bucket.draw_fault = [] { return Fault::kRefused; };
  ASSERT_TRUE(bucket.sound->put(storage::archive_folder_name(drill), "any", "x").ok());
  idle_seconds(7);
  EXPECT_FALSE(is_noted());
  bucket.draw_fault = [] { return Fault::kNone; };
  idle_seconds(7);
  EXPECT_TRUE(is_noted());
  const uint64_t puts = bucket.puts;
  idle_seconds(30);
  EXPECT_EQ(bucket.puts, puts);
}

}  // namespace
}  // namespace kvorum::server
