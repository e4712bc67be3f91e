// `kvorum-wal verify` of a snapshot whose checksums and digest are right, but which cannot be
// loaded.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "storage/keyspace/entry_access.h"
#include "storage/keyspace/keyspace.h"
#include "storage/snapshot/snapshot_file.h"
#include "storage/snapshot/snapshot_writer.h"
#include "storage/values/collection.h"
#include "tests/support/simulated_disk.h"
#include "tools/directory_check.h"

namespace kvorum::tools {
namespace {

// Of a snapshot with the sorted set "z\n" in database 3. Its scores are 1, 2, 3 and so on.
absl::Status verify_sorted_set(std::initializer_list<std::string_view> members) {
  constexpr uint64_t kSeed = 7;
  constexpr auto kType = storage::ValueType::kSortedSet;
  std::string rows;
  double score = 0;
  for (const std::string_view member : members) {
    storage::append_row({.name = member, .score = ++score}, storage::RowTail::kScore, rows);
  }
  // Unlike a change, create() does not look for members that are there already.
  storage::Keyspace keyspace(kSeed);
  const storage::EntryAccess::Fields fields{"z\n", kType, false, 0, {}};
  EXPECT_TRUE(keyspace.load(3, storage::EntryAccess::make_collection(
                                   fields, storage::Collection::create(kType, kSeed, rows))));

  storage::SimulatedDisk disk;
  EXPECT_TRUE(disk.create_directory("data").ok());
  storage::SnapshotInfo info;
  info.position = {storage::Term{1}, storage::Lsn{1}};
  storage::SnapshotWriter writer(keyspace, info);
  while (writer.step(100)) {
  }
  const auto file = storage::SnapshotFile::create(disk, "data", info.position.lsn);
  if (!file.ok()) return file.status();
  EXPECT_TRUE((*file)->write(writer.take_blocks()).ok());
  EXPECT_TRUE((*file)->sync().ok());
  EXPECT_TRUE((*file)->publish().ok());
  base::Progress progress(false);
  return verify_snapshot(disk, (*file)->path(), progress).status();
}

// Builds of version 8 could write this: docs/reference/versions.md, Repairing a sorted set.
TEST(VerifyTest, AMemberThatIsTwiceInASortedSetIsReportedWithItsKey) {
  const std::string long_member(1000, 'x');
  const std::string read_in_pieces(5 << 20, 'x');
  for (const std::string_view other :
       std::initializer_list<std::string_view>{"b", long_member, read_in_pieces}) {
    const absl::Status sound = verify_sorted_set({"a", other, "c"});
    EXPECT_TRUE(sound.ok()) << sound;
    const absl::Status twice = verify_sorted_set({"a", other, "a"});
    EXPECT_TRUE(absl::IsDataLoss(twice)) << twice;
    EXPECT_THAT(std::string(twice.message()),
                testing::HasSubstr(R"(the sorted set "z\n" in database 3 has a member twice)"));
  }
}

}  // namespace
}  // namespace kvorum::tools
