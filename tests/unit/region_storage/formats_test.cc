// Bases and notes in the keyspace, in snapshots, and as kvorum-wal prints them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/keyspace/orphan_record.h"
#include "storage/keyspace/tombstones.h"
#include "storage/regions/region_record.h"
#include "storage/regions/region_state.h"
#include "storage/snapshot/snapshot_loader.h"
#include "storage/snapshot/snapshot_writer.h"
#include "tests/support/keyspace_contents.h"
#include "tests/support/simulated_disk.h"
#include "tools/print.h"

namespace kvorum::storage {
namespace {

using testing::AllOf;
using testing::HasSubstr;

class BasesTest : public testing::Test {
 protected:
  void apply(const Effect& effect) {
    Inverse inverse;
    keyspace_.apply(effect, {Hlc{++hlc_}, NodeId{1}}, inverse);
  }
  std::vector<UnwrittenBlock> blocks() {
    SnapshotInfo info;
    info.position = {Term{1}, Lsn{7}};
    info.hlc = Hlc{hlc_};
    SnapshotWriter writer(keyspace_, info);
    while (writer.step(1000)) {
    }
    return writer.take_blocks();
  }

  Keyspace keyspace_{1};
  uint64_t hlc_ = 0;
};

TEST_F(BasesTest, OnlyARegionOrBasesNeedTheThirdFormat) {
  apply({.database = kSystemDatabase, .key = "scripts"});
  const std::string second = blocks().front().bytes;
  EXPECT_EQ(second[0], 2);
  apply({.database = kFirstBaseTable + 1, .key = "k"});
  EXPECT_EQ(blocks().front().bytes[0], 3);
  EXPECT_EQ(blocks().front().bytes.substr(second.size()),
            std::string("\0\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0", 16));
  apply({.kind = EffectKind::kFlush, .database = kFirstBaseTable + 1});
  EXPECT_EQ(blocks().front().bytes[0], 2);
  apply({.database = kSystemDatabase, .key = kRegionTableKey});
  EXPECT_EQ(blocks().front().bytes[0], 3);
}

TEST_F(BasesTest, ASnapshotHasThemButDoesNotCountThemAsKeys) {
  apply({.key = "k", .value = "shown"});
  apply({.database = kFirstBaseTable, .key = "k", .value = "base", .expiry_ms = 5});
  apply({.database = kFirstBaseTable + 1, .key = "k", .value = "next"});
  SimulatedDisk disk;
  ASSERT_TRUE(disk.create_directory("d").ok());
  const auto file = SnapshotFile::create(disk, "d", Lsn{7});
  ASSERT_TRUE((*file)->write(blocks()).ok() && (*file)->sync().ok() && (*file)->publish().ok());
  const auto report = verify_snapshot(disk, (*file)->path());
  ASSERT_TRUE(report.ok()) << report.status();
  EXPECT_EQ(report->info.client_keys(), 1u);

  const auto reader = SnapshotReader::open(disk, (*file)->path());
  Keyspace loaded(1);
  SnapshotLoader loader(loaded, **reader);
  for (SnapshotBlock block; *(*reader)->read_block(block);) ASSERT_TRUE(loader.add(block).ok());
  EXPECT_TRUE(loader.finish().ok());
  EXPECT_TRUE(contents_of(loaded) == contents_of(keyspace_));
}

TEST_F(BasesTest, TheyTakeMemoryButNotThatOfClients) {
  const size_t kept = keyspace_.kept_bytes(), all = keyspace_.memory_bytes();
  apply({.database = kFirstBaseTable, .key = "k", .value = std::string(100'000, 'v')});
  EXPECT_EQ(keyspace_.kept_bytes(), kept);
  EXPECT_GT(keyspace_.memory_bytes(), all + 100'000);
  EXPECT_GT(keyspace_.snapshot_limit_bytes(), all + 100'000);
}

TEST_F(BasesTest, TheyLeaveNoTombstonesAndAreNeverMerged) {
  keyspace_.keep_tombstones(true, Hlc{0});
  for (const EffectKind kind : {EffectKind::kSet, EffectKind::kDelete, EffectKind::kFlush}) {
    const Effect effect{.kind = kind, .database = kFirstBaseTable, .key = "k"};
    apply(effect);
    std::string bytes;
    encode_effect(effect, bytes);
    EXPECT_FALSE(is_blind(bytes));
  }
  EXPECT_EQ(keyspace_.tombstones()->size(), 0u);
}

std::string printed(const std::vector<Effect>& effects, bool json) {
  std::string bytes;
  begin_record(bytes);
  for (const Effect& effect : effects) encode_effect(effect, bytes);
  RecordHeader header;
  header.kind = RecordKind::kEffects;
  header.lsn = Lsn{4};
  header.stamp.hlc = Hlc{70'000};
  seal_record({}, header, bytes, nullptr);
  std::string_view rest = bytes;
  const RecordView record = take_record(rest);
  const auto printer = tools::make_printer(json);
  testing::internal::CaptureStdout();
  printer->record(record);
  for (const Effect& effect : effects) printer->effect(effect);
  return testing::internal::GetCapturedStdout();
}

TEST(PrintRegions, AnOwnNoteShowsTheEffectsThatItPointsAt) {
  VersionVector seen;
  seen.raise(RegionId{2}, Hlc{9});
  std::string note(1, kOwnNote);
  seen.append_to(note);
  append_item_reference(static_cast<uint8_t>(ChangeKind::kOverwrite), 0, 0, note);
  const std::vector<Effect> effects = {{.key = "k", .value = "v"},
                                       {.kind = EffectKind::kRegionNote, .value = note}};
  EXPECT_THAT(printed(effects, false),
              AllOf(HasSubstr("of this region stamp 70000 time-of-day 1 ms seen [2:9]\n"),
                    HasSubstr("overwrite: set db 0 \"k\" = \"v\"")));
  EXPECT_THAT(printed(effects, true),
              AllOf(HasSubstr(R"("stamp":70000,"unix_ms":1,"seen":{"2":9}})"),
                    HasSubstr(R"({"item":"overwrite","lsn":4,"with":{"effect":"set","db":0,)")));
}

TEST(PrintRegions, ArrivedRecordsShowTheirOriginsButNoPasswords) {
  std::string users, items;
  append_row({.name = "eve", .value = "#2bb80d53"}, RowTail::kValue, users);
  append_item(
      Effect{.database = kSystemDatabase, .type = ValueType::kHash, .key = "users", .value = users},
      items);
  append_item(SharedChange{ChangeKind::kAdd, {.key = "n", .value = "3"}, 0}, items);
  RegionRecord arrived;
  arrived.origin = RegionId{3};
  arrived.stamp = Hlc{50};
  arrived.previous = Hlc{40};
  arrived.items = items;
  std::string note(1, static_cast<char>(NoteKind::kArrived));
  append_region_record(arrived, note);
  const std::vector<Effect> effects = {{.kind = EffectKind::kRegionNote, .value = note}};
  EXPECT_THAT(printed(effects, false), AllOf(HasSubstr("of region 3 stamp 50 previous 40"),
                                             HasSubstr("add: set db 0 \"n\" = \"3\"")));
  EXPECT_THAT(printed(effects, true), HasSubstr(R"("region":3,"previous":40,"stamp":50)"));
  for (const bool json : {false, true}) {
    EXPECT_THAT(printed(effects, json), testing::Not(HasSubstr("2bb80d53")));
    EXPECT_THAT(printed({{.kind = EffectKind::kRegionNote, .value = "\x02\x01"}}, json),
                HasSubstr("malformed"));
  }
}

TEST(PrintRegions, TheStateIsShownDecoded) {
  RegionMark mark;
  mark.settled = Hlc{12};
  mark.floor.lsn = Lsn{34};
  const std::string value = encode(mark);
  for (const bool json : {false, true}) {
    EXPECT_THAT(
        printed({{.database = kSystemDatabase, .key = kRegionMarkKey, .value = value}}, json),
        HasSubstr("settled 12 floor lsn 34 []"));
  }
}

}  // namespace
}  // namespace kvorum::storage
