// The copy that a joining region gets.
#include "server/regions/joining/snapshot_copy.h"
#include "storage/types/stream/stream.h"
#include "storage/values/collection.h"
#include "tests/support/keyspace_contents.h"
#include "tests/unit/region_storage/fake_region.h"

namespace kvorum::server {
namespace {

using storage::Effect;
using storage::Hlc;
using storage::Keyspace;
using storage::kSystemDatabase;
using storage::ValueType;
using testing::UnorderedElementsAre;

constexpr uint8_t kSharedDatabase = 1;
constexpr int kCurrentBases = storage::kFirstBaseTable + 1;

// The keys of the system database of a region whose database 1 is shared.
std::vector<std::pair<std::string_view, std::string>> state_of_region(Hlc unchanged_until) {
  storage::RegionTable table;
  table.self = storage::RegionId{1};
  table.stage = storage::RegionStage::kMember;
  table.regions.push_back({.id = table.self, .name = "eu", .admitted = {}});
  table.homes.fill(table.self);
  table.homes[kSharedDatabase] = storage::kNoRegion;
  storage::RegionMark mark;
  mark.base_table = kCurrentBases;
  mark.unchanged_until[kSharedDatabase] = unchanged_until;
  return {{storage::kRegionTableKey, encode(table)},
          {storage::kRegionProgressKey, encode(storage::RegionProgress())},
          {storage::kRegionMarkKey, encode(mark)}};
}

void apply_part(std::string_view part, Keyspace& keyspace) {
  for (Effect effect; !part.empty();) {
    ASSERT_TRUE(storage::decode_effect(part, effect));
    EXPECT_EQ(event_name(effect), "");
    storage::Inverse inverse;
    keyspace.apply(effect, {Hlc{1}, NodeId{1}}, inverse);
  }
}

class SnapshotCopyTest : public testing::Test {
 protected:
  static constexpr size_t kPartBytes = 600;

  void put(const Effect& effect) {
    storage::Inverse inverse;
    original_.apply(effect, {Hlc{++hlc_}, NodeId{1}}, inverse);
  }
  void mark() {
    for (const auto& [key, value] : state_of_region(Hlc{hlc_})) {
      put({.database = kSystemDatabase, .key = key, .value = value});
    }
  }
  static std::string rows(ValueType type, int count, bool expire = false) {
    std::string out;
    for (int i = count; i > 0; --i) {
      storage::append_row({.name = "name" + std::to_string(i * 37 % 1009),
                           .value = "value",
                           .score = i * 0.5,
                           .expiry_ms = expire && i % 3 == 0 ? 5000 + i : 0},
                          storage::row_tail(type), out);
    }
    return out;
  }
  std::string write() {
    EXPECT_TRUE(disk_.create_directory("d").ok());
    storage::SnapshotInfo info;
    info.position = {storage::Term{1}, storage::Lsn{7}};
    info.hlc = Hlc{hlc_};
    storage::SnapshotWriter writer(original_, info);
    while (writer.step(1000)) {
    }
    auto file = storage::SnapshotFile::create(disk_, "d", info.position.lsn);
    EXPECT_TRUE((*file)->write(writer.take_blocks()).ok());
    EXPECT_TRUE((*file)->sync().ok() && (*file)->publish().ok());
    return (*file)->path();
  }
  absl::Status copy(const std::string& path) {
    auto source = SnapshotCopy::open(disk_, path, kPartBytes);
    if (!source.ok()) return source.status();
    while (!(*source)->done()) {
      if (absl::Status status = (*source)->step(parts_); !status.ok()) return status;
    }
    EXPECT_EQ((*source)->state().cut, Hlc{hlc_});
    for (const std::string& part : parts_) apply_part(part, copy_);
    return absl::OkStatus();
  }
  // As "key=value".
  std::vector<std::string> strings_in(int database) const {
    std::vector<std::string> all;
    copy_.for_each(database, [&all](const storage::Entry& entry) {
      all.push_back(base::concat(entry.key(), "=", entry.string()));
    });
    return all;
  }
  static std::string rows_in_order(const Keyspace& keyspace, std::string_view key) {
    std::string all;
    const storage::Elements elements = keyspace.find(0, key)->elements(keyspace.hash_seed());
    for (auto place = elements.begin(); !place.at_end(); place.next()) all += place.bytes();
    return all;
  }

  storage::SimulatedDisk disk_;
  Keyspace original_{1}, copy_{2};
  uint64_t hlc_ = 0;
  std::vector<std::string> parts_;
};

TEST_F(SnapshotCopyTest, ValuesOfAllTypesAndSizesArriveInShortParts) {
  for (const int count : {3, 70, 400}) {
    const std::string size = std::to_string(count);
    for (const ValueType type :
         {ValueType::kHash, ValueType::kSet, ValueType::kList, ValueType::kSortedSet}) {
      put({.type = type,
           .raw = count == 400,
           .key = base::concat(static_cast<int>(type), "-", size),
           .value = rows(type, count, type == ValueType::kHash),
           .expiry_ms = 9000});
    }
    put({.raw = count != 3, .key = "string" + size, .value = rows(ValueType::kHash, count)});
    std::string stream;
    append_stream_row(storage::StreamHead{.last_id = {999, 0}, .entries_added = 999}, stream);
    const std::array<std::string_view, 2> words = {"field", "value"};
    for (uint64_t i = 1; i <= static_cast<uint64_t>(count); ++i) {
      append_stream_row(storage::NewStreamEntry{{i, 0}, words}, stream);
      append_stream_row(storage::StreamPending{.group = "g", .id = {i, 0}, .consumer = "c"},
                        stream);
    }
    append_stream_row(storage::StreamGroup{.name = "g"}, stream);
    append_stream_row(storage::StreamConsumer{.group = "g", .name = "c"}, stream);
    put({.type = ValueType::kStream, .key = "stream" + size, .value = stream, .expiry_ms = 8000});
  }
  put({.type = ValueType::kHash, .key = "ordered", .value = rows(ValueType::kHash, 400)});
  put({.key = "", .value = ""});
  mark();
  ASSERT_TRUE(copy(write()).ok());

  storage::ModelDatabase expected = storage::contents_of(original_)[0];
  for (auto& [key, entry] : expected) entry.stamp = {Hlc{1}, NodeId{1}};
  EXPECT_TRUE(storage::contents_of(copy_)[0] == expected);
  for (const char* key : {"1-3", "1-70", "2-70", "ordered"}) {
    EXPECT_EQ(rows_in_order(copy_, key), rows_in_order(original_, key)) << key;
  }
  EXPECT_EQ(copy_.find(0, "stream400")->as<storage::Stream>().pending_of("g", "c").size(), 400u);
  for (const std::string& part : parts_) EXPECT_LT(part.size(), kPartBytes + 100);
}

TEST_F(SnapshotCopyTest, ASharedDatabaseIsCopiedAsOfTheMark) {
  const auto save = [this](int table, std::string_view key, bool missing = false) {
    put({.database = table,
         .key = storage::base_key(kSharedDatabase, key, missing),
         .value = "base"});
  };
  for (const char* key : {"resting", "with-base", "was-missing"}) {
    put({.database = kSharedDatabase, .key = key, .value = "shown"});
  }
  mark();
  put({.database = kSharedDatabase, .key = "new", .value = "shown"});
  put({.key = "with-base", .value = "of a home"});
  save(kCurrentBases, "with-base");
  save(kCurrentBases, "deleted");
  save(kCurrentBases, "was-missing", true);
  save(storage::kFirstBaseTable, "resting");  // for the next mark
  ASSERT_TRUE(copy(write()).ok());
  EXPECT_THAT(strings_in(kSharedDatabase),
              UnorderedElementsAre("resting=shown", "with-base=base", "deleted=base"));
  EXPECT_THAT(strings_in(0), UnorderedElementsAre("with-base=of a home"));
  EXPECT_EQ(copy_.size(kCurrentBases) + copy_.size(storage::kFirstBaseTable), 0u);
}

TEST_F(SnapshotCopyTest, OfTheSystemDatabaseOnlyWhatAllRegionsShare) {
  for (const char* key : {"users", "functions", "scripts"}) {
    put({.database = kSystemDatabase,
         .type = ValueType::kHash,
         .key = key,
         .value = rows(ValueType::kHash, 200)});
  }
  put({.database = kSystemDatabase,
       .type = ValueType::kList,
       .key = storage::kConflictsKey,
       .value = rows(ValueType::kList, 200)});
  put({.database = kSystemDatabase, .key = storage::kConflictCountKey, .value = "200"});
  put({.database = kSystemDatabase, .key = "options", .value = "maxmemory 1"});
  put({.database = kSystemDatabase,
       .key = "request:a",
       .value = std::string(5000, 'r'),
       .expiry_ms = 77});
  mark();
  ASSERT_TRUE(copy(write()).ok());
  storage::ModelDatabase expected = storage::contents_of(original_)[kSystemDatabase];
  for (const char* key : {"scripts", "options", "regions", "regions-progress", "regions-mark"}) {
    EXPECT_EQ(expected.erase(key), 1u);
  }
  for (auto& [key, entry] : expected) entry.stamp = {Hlc{1}, NodeId{1}};
  EXPECT_TRUE(storage::contents_of(copy_)[kSystemDatabase] == expected);
}

TEST_F(SnapshotCopyTest, ASnapshotOfNoRegionOrADamagedOneIsRefused) {
  put({.key = "k", .value = std::string(1000, 'v')});
  const std::string path = write();
  EXPECT_EQ(copy(path).code(), absl::StatusCode::kFailedPrecondition);
  disk_.flip_bit(path, 800, 0);
  EXPECT_EQ(copy(path).code(), absl::StatusCode::kDataLoss);
}

class CopySourceTest : public FakeRegionTest {
 protected:
  // Returns the newest record.
  storage::Lsn begin(size_t value_bytes) {
    start_alone();
    const auto state = state_of_region(Hlc{0});
    for (const auto& [key, value] : state) {
      log_effects({{.database = kSystemDatabase, .key = key, .value = value}});
    }
    return log_effects({{.key = "k", .value = std::string(value_bytes, 'v')}});
  }
  // Takes one part with each tick.
  void drain(CopySource& source) {
    ASSERT_TRUE(wait_for([&] {
      if (const auto part = source.next_part()) apply_part(*part, copy_);
      return source.finished().has_value() || !source.status().ok();
    }));
  }

  Keyspace copy_{2};
};

TEST_F(CopySourceTest, ItHasASnapshotTakenOnlyIfThereIsNoneThatIsNewEnough) {
  const storage::Lsn lsn = begin(10);
  for (int i = 0; i < 2; ++i) {
    const auto source =
        std::make_unique<CopySource>(leads->node->tasks(), leads->node->persistence(), lsn);
    drain(*source);
    ASSERT_TRUE(source->status().ok()) << source->status();
    EXPECT_EQ(source->finished()->table.regions.front().name, "eu");
    EXPECT_EQ(leads->node->persistence().figures().snapshots_taken, 1u);
  }
  EXPECT_EQ(copy_.find(0, "k")->string(), "vvvvvvvvvv");
  std::make_unique<CopySource>(leads->node->tasks(), leads->node->persistence(), lsn)
      .reset();  // while its first job waits
  run_ms(5);
}

TEST_F(CopySourceTest, ItsFileIsNotReusedWhileItIsRead) {
  constexpr size_t kBytes = 14 * SnapshotCopy::kPartBytes;
  const storage::Lsn lsn = begin(kBytes);
  ASSERT_TRUE(leads->options.set(*OptionTable::find("keep-moments-for"), "0").ok());
  log_effects({{.database = 2, .key = "behind", .value = "it"}});
  const storage::Lsn cut = snapshot(*leads);
  const auto source =
      std::make_unique<CopySource>(leads->node->tasks(), leads->node->persistence(), lsn);
  run_ms(5);
  log_effects({{.kind = storage::EffectKind::kFlush, .database = storage::kAllDatabases}});
  leave();
  for (int i = 0; i < 3; ++i) {
    log_effects({{.key = "other", .value = "v"}});
    snapshot(*leads);
  }
  EXPECT_THAT(snapshots(*leads), testing::Not(testing::Contains(cut)));
  drain(*source);
  ASSERT_TRUE(source->status().ok()) << source->status();
  EXPECT_EQ(copy_.find(0, "k")->string().size(), kBytes);
  EXPECT_EQ(copy_.size(2), 1u);
}

TEST_F(CopySourceTest, ASnapshotThatFailsIsAnError) {
  const storage::Lsn lsn = begin(10);
  leads->host.disk.set_fault([](storage::DiskOperation, const std::string& path) {
    return path.ends_with(".tmp") ? absl::InternalError("broken") : absl::OkStatus();
  });
  const auto source =
      std::make_unique<CopySource>(leads->node->tasks(), leads->node->persistence(), lsn);
  drain(*source);
  EXPECT_FALSE(source->status().ok());
  EXPECT_FALSE(source->finished().has_value());
}

}  // namespace
}  // namespace kvorum::server
