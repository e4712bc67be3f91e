// A value that is too long to be read at once is verified and loaded from the file, in pieces.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/storage/snapshot_test_files.h"

namespace kvorum::storage {
namespace {

class SnapshotLongValueTest : public testing::TestWithParam<ValueType> {
 protected:
  SnapshotLongValueTest() {
    const bool string = GetParam() == ValueType::kString;
    for (uint64_t i = 1; i <= (string ? 10 : 100'000); ++i) {
      const std::string key = i < 10 ? std::to_string(i) : "long";
      const std::string value =
          string ? std::string(i < 10 ? i : 5 << 20, 'v') : change_that_adds(GetParam(), i);
      Effect effect;
      effect.kind = string ? EffectKind::kSet : EffectKind::kChange;
      effect.type = GetParam();
      effect.raw = true;
      effect.key = key;
      effect.value = value;
      Inverse inverse;
      keyspace_.apply(effect, stamp_at(1), inverse);
    }
    SnapshotWriter writer(keyspace_, test_info(1));
    blocks_ = all_blocks(writer);
  }

  SimulatedDisk disk_;
  Keyspace keyspace_{kTestSeed};
  std::vector<UnwrittenBlock> blocks_;
};

TEST_P(SnapshotLongValueTest, IsVerifiedAndLoadedWithoutItsBlockInMemory) {
  const std::string path = write_snapshot(disk_, blocks_);
  SnapshotBlock block;
  ASSERT_TRUE((*SnapshotReader::open(disk_, path))->read_block(block).ok());
  EXPECT_EQ(block.payload.size(), 0u);
  EXPECT_EQ(verify_snapshot(disk_, path).status(), absl::OkStatus());
  const auto loaded = load_snapshot(disk_, path);
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_TRUE(contents_of(**loaded) == contents_of(keyspace_));
  EXPECT_EQ((*loaded)->hashes_with_expiring_fields(0), keyspace_.hashes_with_expiring_fields(0));
}

TEST_P(SnapshotLongValueTest, WrongBytesUnderARightChecksumAreRefused) {
  UnwrittenBlock& block = blocks_[1];
  block.value->visit_encoded([&](std::string_view piece) { block.bytes += piece; });
  block.value = nullptr;
  block.bytes.replace(3 << 20, 300, 300, '\xfe');
  const std::string path = write_snapshot(disk_, blocks_);
  for (const absl::Status& status :
       {verify_snapshot(disk_, path).status(), load_snapshot(disk_, path).status()}) {
    EXPECT_TRUE(absl::IsDataLoss(status));
    EXPECT_THAT(
        status.ToString(),
        testing::HasSubstr(GetParam() == ValueType::kString ? "digest" : "malformed entry"));
  }
}

INSTANTIATE_TEST_SUITE_P(Types, SnapshotLongValueTest,
                         testing::Values(ValueType::kString, ValueType::kHash, ValueType::kSet,
                                         ValueType::kList, ValueType::kSortedSet,
                                         ValueType::kStream));

}  // namespace
}  // namespace kvorum::storage
