// Three nodes that archive to a store in memory.
#pragma once

#include "server/archive/handlers.h"
#include "storage/archive/archive.h"
#include "storage/restore/archive_restore.h"
#include "tests/support/archived_log.h"
#include "tests/support/faulty_store.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {

class ClusterArchive : public ThreeNodes {
 protected:
  using Fault = storage::FaultyBucket::Fault;

  ~ClusterArchive() override {
    for (auto& member : members) member->node.reset();  // before the bucket
  }
  void begin(std::vector<std::pair<std::string, std::string>> settings = {}) {
    settings.emplace_back("archive", "bucket");
    prepare = [this](Member& member) {
      member.host.archive_store = [&] { return bucket.connect(member.host.disk); };
    };
    start_three(settings);
  }
  void write(size_t bytes = 1) {
    ASSERT_TRUE(wait_for([&] { return leader() != nullptr; }));
    const std::string key = std::to_string(++written);
    ASSERT_EQ(say(*leader(), {"SET", key, std::string(bytes, 'v')}), "+OK\r\n");
  }
  // In longer steps, which makes minutes affordable under a sanitizer.
  void idle_seconds(int64_t seconds) { run_ms(1000 * seconds, /*step_ms=*/50); }
  ArchiveFigures figures() { return *archive_figures(*leader()->node); }
  void wait_until_current(int64_t at_most_ms = 6000) {
    ASSERT_TRUE(wait_for(
        [&] {
          return leader() != nullptr && figures().state == "current" &&
                 figures().lsn == leader()->node->log().last().lsn.value();
        },
        at_most_ms));
  }
  storage::ArchiveAccess access() { return {*bucket.sound, bucket.disk, "."}; }
  storage::ArchiveCatalog catalog() { return storage::read_archive_catalog(access()).value(); }
  size_t restored_keys(const storage::Point& until = {}) {
    base::Progress hidden(false);
    const auto data = storage::restore_archive_data(access(), {"", until}, hidden);
    EXPECT_TRUE(data.ok()) << data.status();
    return data.ok() ? data->keyspace->size(0) : 0;
  }
  void expect_whole(size_t spans = 1) {
    const storage::ArchiveCatalog found = catalog();
    std::string names;
    for (const auto& object : found.folders[0].objects()) names += object.name() + "\n";
    ASSERT_EQ(found.histories.size(), 1u) << names;
    EXPECT_EQ(found.histories[0].spans.size(), spans);
    EXPECT_EQ(restored_keys(), written);
  }
  void trim_logs() {
    for (int round = 0; round < 2; ++round) {
      for (int i = 0; i < 8; ++i) write(30'000);
      for (Member* member : alive()) say(*member, {"BGSAVE"});
      run_ms(200);
    }
  }

  // Listings still work.
  void refuse_snapshots() {
    bucket.on_put = [this](const std::string&, const std::string& name, std::string_view) {
      refuse_call = name.starts_with("snap-");
    };
    bucket.draw_fault = [this] {
      return std::exchange(refuse_call, false) ? Fault::kRefused : Fault::kNone;
    };
  }
  static std::string copy_path(const Member& member) {
    return member.options.values().data_dir + "/snap-upload.kvs";
  }
  static bool has_copy(Member& member) { return member.host.disk.exists(copy_path(member)); }
  uint64_t archived_snapshot_bytes() {
    const storage::ArchiveCatalog found = catalog();
    return found.histories.at(0).spans.back()->snapshots.back()->bytes;
  }

  bool refuse_call = false;
  storage::FaultyBucket bucket;
  size_t written = 0;  // keys
};

}  // namespace kvorum::server
