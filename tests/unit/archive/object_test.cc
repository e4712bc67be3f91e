// The names and bytes of docs/internals/archive-format.md.
#include <gtest/gtest.h>

#include <string>

#include "storage/archive/directory_store.h"
#include "storage/archive/log_object.h"
#include "storage/archive/object_name.h"
#include "storage/archive/snapshot_object.h"
#include "storage/disk/compressed_file.h"
#include "storage/keyspace/effect.h"
#include "tests/support/archived_log.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::storage {
namespace {

constexpr std::string_view kGoldenLogName =
    "log-0000000064-3-18bd2d9ea000000-6e-4-18bd2d9fd880002-18bd2d9ea01-1387-9-ea60-400-c0ffee-m14."
    "kva";

ArchiveObject golden_log_object() {
  return {.writer = {.version = 14, .uptime_ms = 60'000},
          .from = {Lsn{100}, Term{3}, Hlc{0x18bd2d9ea000000}},
          .to = {Lsn{110}, Term{4}, Hlc{0x18bd2d9fd880002}},
          .min_ms = 0x18bd2d9ea01,
          .max_ms = 0x18bd2d9fd88,
          .bytes = 1024,
          .crc = 0xc0ffee,
          .write_ms = 0x18bd2d9fd80};
}

TEST(ObjectName, HasTheDocumentedText) {
  ArchiveObject object = golden_log_object();
  EXPECT_EQ(object.name(), kGoldenLogName);
  EXPECT_EQ(parse_object_name({}, kGoldenLogName), object);
  object.kind = ArchiveObject::Kind::kSnapshot;
  object.writer.standalone = true;
  object.to = {};
  object.write_ms = 0;
  object.max_ms = object.min_ms;
  EXPECT_EQ(object.name(),
            "snap-0000000064-3-18bd2d9ea000000-0-0-0-18bd2d9ea01-0-0-ea60-400-c0ffee-s14.kvs");
  EXPECT_EQ(parse_object_name({}, object.name()), object);
  ArchiveOrigin origin{{1, 2}, {Lsn{10}, Term{2}, Hlc{255}}, 16, 12};
  EXPECT_EQ(origin.name(), "origin-01020000000000000000000000000000-a-2-ff-c-10.kvo");
  EXPECT_EQ(parse_origin_name(origin.name()), origin);
  EXPECT_EQ(archive_folder_name(origin.parent), "history-01020000000000000000000000000000");
  EXPECT_EQ(parse_archive_folder_name(archive_folder_name(origin.parent)), origin.parent);
}

TEST(ObjectName, Version15HasHoursAndRuns) {
  ArchiveObject object = golden_log_object();
  const std::string history = object.folder();
  object.writer.version = 15;
  EXPECT_EQ(object.folder(), history + "/log/hour-734ab");
  object.run_length = 720;
  EXPECT_EQ(object.folder(), history + "/log");
  EXPECT_TRUE(object.name().starts_with("run-0000000064-") &&
              object.name().ends_with("-m15-2d0.kvr"));
  EXPECT_EQ(parse_object_name({}, object.name()), object);
}

TEST(ObjectName, OtherNamesAreForeign) {
  const std::string good(kGoldenLogName);
  for (const std::string& name : {std::string(), good + ".bak", "x" + good, good.substr(1),
                                  good.substr(0, good.size() - 1) + "s", std::string(40, '-')}) {
    EXPECT_FALSE(parse_object_name({}, name).has_value()) << name;
    EXPECT_FALSE(parse_origin_name(name).has_value()) << name;
  }
  ArchiveObject backwards = golden_log_object();
  std::swap(backwards.from, backwards.to);
  EXPECT_FALSE(parse_object_name({}, backwards.name()).has_value());
  EXPECT_FALSE(parse_archive_folder_name("history-01").has_value());
  EXPECT_EQ(without_upload_suffix(good + ".17.tmp"), good);
  EXPECT_EQ(without_upload_suffix(good + ".a1b2c3.partial"), good);
}

// rclone's crypt takes no longer names on most stores.
TEST(ObjectName, HasAtMost143CharactersAfterYearsOfWrites) {
  const RecordMark mark{Lsn{0xfff'ffff'ffff}, Term{0xfffff}, Hlc{0xfff'ffff'ffff'ffff}};
  const ArchiveObject object{.writer = {.version = 100, .uptime_ms = 0xff'ffff'ffff},
                             .from = mark,
                             .to = mark,
                             .min_ms = 0x1ff'ffff'ffff,
                             .max_ms = 0x2ff'ffff'ffff,
                             .bytes = 0xffff'ffff,
                             .crc = 0xffff'ffff,
                             .write_ms = 0x2f0'0000'0001};
  EXPECT_LE(object.name().size(), 143u);
}

TEST(ClientWrite, IsNotWhatAnUnusedClusterLogsByItself) {
  const auto is_write = [](const Effect& effect) {
    std::string payload;
    encode_effect(effect, payload);
    RecordView record;
    record.header.kind = RecordKind::kEffects;
    record.payload = payload;
    return is_client_write(record);
  };
  EXPECT_TRUE(is_write({.kind = EffectKind::kDelete, .key = "k"}));
  EXPECT_TRUE(is_write({.kind = EffectKind::kFlush, .database = kAllDatabases}));
  EXPECT_FALSE(is_write({.kind = EffectKind::kDelete, .expired = true, .key = "k"}));
  EXPECT_FALSE(is_write({.kind = EffectKind::kSet, .database = kSystemDatabase, .key = "k"}));
  Effect change{
      .kind = EffectKind::kChange, .type = ValueType::kHash, .key = "k", .value = "\2\1f"};
  EXPECT_TRUE(is_write(change));
  change.event = CollectionEvent::kHashExpired;
  EXPECT_FALSE(is_write(change));
  EXPECT_FALSE(is_write({.kind = EffectKind::kRegionNote, .value = "heartbeat"}));
}

class LogObjectTest : public testing::Test {
 protected:
  // Returns the number of records.
  absl::StatusOr<int> read(const ArchiveObject& object, const std::string& bytes) {
    disk_.set_contents("d/object", bytes);
    const auto reader = LogObjectReader::open(disk_, "d/object", object, "shown");
    if (!reader.ok()) return reader.status();
    for (int count = 0;; ++count) {
      const auto record = (*reader)->next();
      if (!record.ok()) return record.status();
      if (*record == nullptr) return count;
    }
  }

  SimulatedDisk disk_;
  ArchivedLog log_{disk_, "d", 'i'};
};

TEST_F(LogObjectTest, IsAHeaderAndTheRecordsWithoutPadding) {
  log_.writer.version = 14;
  log_.write(1);
  log_.write_membership("m");
  const LogObject log = log_.log_object(1, 2);
  using namespace std::string_literals;
  EXPECT_EQ(log.bytes.substr(0, 52),
            "kvarch\r\niiiiiiiiiiiiiiii\x0e\0\0\0\1\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0"
            "\0\0\xe8\x41\xda\xd2\x8b\x01"s);
  EXPECT_EQ(log.bytes.size(), 52 + kRecordHeaderBytes + 1);
  EXPECT_EQ(log.object.min_ms, ArchivedLog::kStartMs + 2000);
  EXPECT_EQ(log.object.write_ms, 0u);
  EXPECT_EQ(log_.log_object(0, 2).object.write_ms, ArchivedLog::kStartMs + 1000);
}

TEST_F(LogObjectTest, RecordsLargerThanOneReadComeBack) {
  log_.write(3, std::string(1'500'000, 'x'));
  log_.write(100);
  const LogObject log = log_.log_object(0, 103);
  EXPECT_EQ(read(log.object, log.bytes).value_or(0), 103);
}

TEST_F(LogObjectTest, EveryChangedOrMissingByteIsDamage) {
  log_.write(4);
  const LogObject log = log_.log_object(1, 4);
  for (size_t i = 0; i < log.bytes.size(); ++i) {
    std::string changed = log.bytes;
    changed[i] ^= 0x10;
    EXPECT_TRUE(absl::IsDataLoss(read(log.object, changed).status())) << i;
    EXPECT_TRUE(absl::IsDataLoss(read(log.object, log.bytes.substr(0, i)).status())) << i;
  }
}

TEST_F(LogObjectTest, TheObjectOfADivergedCopyDoesNotPassUnderThisName) {
  log_.write(1);
  ArchivedLog copy = log_;
  log_.write(2, "a");
  copy.write(2, "b");
  EXPECT_TRUE(
      absl::IsDataLoss(read(log_.log_object(1, 3).object, copy.log_object(1, 3).bytes).status()));
}

TEST_F(LogObjectTest, AFrameThatClaimsTooMuchIsRefusedBeforeItIsRead) {
  std::string bytes;
  FrameCompressor(FrameCompressor::Effort::kFast).append("text", bytes);
  disk_.set_contents("d/file", bytes.replace(12, 4, "\xff\xff\xff\x7f"));
  EXPECT_TRUE(absl::IsDataLoss(open_unpacked(disk_, "d/file", "shown").status()));
}

TEST_F(LogObjectTest, OneCompressorServesFramesOfAnySize) {
  for (const auto effort : {FrameCompressor::Effort::kFast, FrameCompressor::Effort::kUsual}) {
    FrameCompressor compressor(effort);
    std::string plain, packed;
    for (const size_t size : {size_t{1}, kCompressedFrameBytes + 1, size_t{0}, size_t{5000}}) {
      std::string piece;
      while (piece.size() < size) piece += "key:" + std::to_string(piece.size() % 1000);
      piece.resize(size);
      compressor.append(piece, packed);
      plain += piece;
    }
    EXPECT_LT(packed.size(), plain.size() / 2);
    disk_.set_contents("d/file", packed);
    const auto file = open_unpacked(disk_, "d/file", "shown").value();
    std::string unpacked(file->size().value(), '\0');
    ASSERT_TRUE(file->read_at(0, unpacked.data(), unpacked.size()).ok());
    EXPECT_TRUE(unpacked == plain);
  }
}

TEST_F(LogObjectTest, ACompressedSnapshotReadsLikeTheOriginal) {
  log_.write(2, std::string(5'000'000, 'v'));
  log_.write(1000);
  const std::string path = log_.save(1002);
  const auto store = make_directory_store(disk_, "archive", 1);
  EXPECT_TRUE(absl::IsResourceExhausted(compress_snapshot(*store, disk_, path, "d/copy", 100)));
  ASSERT_TRUE(compress_snapshot(*store, disk_, path, "d/copy", 100'000).ok());
  EXPECT_EQ(verify_snapshot(disk_, "d/copy").value().bytes, disk_.contents(path).size());
}

TEST_F(LogObjectTest, ADamagedSnapshotIsNotUploaded) {
  log_.write(20);
  const std::string path = log_.save(20);
  disk_.flip_bit(path, disk_.contents(path).size() - 100, 1);
  const auto store = make_directory_store(disk_, "archive", 1);
  EXPECT_TRUE(absl::IsDataLoss(put_snapshot(*store, disk_, path, log_.writer, {}).status()));
  EXPECT_FALSE(store->list_folders().ok());
}

}  // namespace
}  // namespace kvorum::storage
