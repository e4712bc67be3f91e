// Nodes that are a region only as far as their storage can tell: tests set the state in the log.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "server/engine/persistence/persistence.h"
#include "storage/keyspace/shared_change.h"
#include "storage/log/wal.h"
#include "storage/regions/region_state.h"
#include "storage/snapshot/snapshot_file.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {

// The value of kRegionTableKey is RegionStatus::backlog_from, in decimal.
class FakeRegion final : public RegionInterface {
 public:
  explicit FakeRegion(Node& node) : node_(node) {}

  void keyspace_changed() override {
    const storage::Entry* entry =
        node_.keyspace().find(storage::kSystemDatabase, storage::kRegionTableKey);
    RegionStatus& status = node_.region_status();
    status.active = entry != nullptr;
    status.backlog_from = storage::Lsn::max();
    if (entry == nullptr) return;
    status.backlog_from = storage::Lsn{base::parse_integer<uint64_t>(entry->string()).value_or(1)};
  }
  bool change(const storage::Effect& effect) override {
    return node_.keys().changes().apply_here(effect);
  }

  Placement place(Session&, const Command&, resp::Arguments) override { return {}; }
  Refusal refusal(const Session&, const Command&, resp::Arguments) override { return {}; }
  void extend_gate(const Session&, bool, std::optional<Gate>&) override {}
  std::span<const storage::Lsn> confirmed() const override { return {}; }
  bool change_shared(storage::SharedChange) override { return false; }
  void record_ends(bool) override {}

 private:
  Node& node_;
};

class FakeRegionTest : public ThreeNodes {
 protected:
  using Settings = std::vector<std::pair<std::string, std::string>>;
  static constexpr size_t kValueBytes = 8 << 10;

  FakeRegionTest() {
    parts.make_regions = [](Node& node) -> std::unique_ptr<RegionInterface> {
      return std::make_unique<FakeRegion>(node);
    };
  }

  // With short segments, and only the snapshots that a test or a small disk asks for.
  static Settings with_short_log(Settings settings = {}) {
    settings.insert(
        settings.begin(),
        {{"segment-size", "64kb"}, {"snapshot-interval", "0"}, {"snapshot-wal-size", "0"}});
    return settings;
  }
  void start_alone(const Settings& settings = {}) {
    leads = members.emplace_back(std::make_unique<Member>(1)).get();
    for (const auto& [name, value] : with_short_log(settings)) set(*leads, name, value);
    open(*leads);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
  void restart(Member& member) {
    kill(member);
    open(member);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }

  // One record at the leader. No time passes.
  storage::Lsn log_effects(const std::vector<storage::Effect>& effects) {
    Node& node = *leader()->node;
    for (const storage::Effect& effect : effects) node.keys().changes().apply_here(effect);
    node.regions().keyspace_changed();
    return node.log().seal().lsn;
  }
  // The backlog begins with the next record, whose lsn is returned.
  storage::Lsn move_backlog() {
    const storage::Lsn from = leader()->node->log().next().lsn;
    log_effects({{.database = storage::kSystemDatabase,
                  .key = storage::kRegionTableKey,
                  .value = std::to_string(from.value())}});
    run_ms(20);
    return from;
  }
  void leave() {
    log_effects({{.kind = storage::EffectKind::kDelete,
                  .database = storage::kSystemDatabase,
                  .key = storage::kRegionTableKey}});
    run_ms(20);
  }
  // Enough for more than two segments.
  void fill() {
    for (int i = 0; i < 5; ++i) {
      for (int j = 0; j < 4; ++j)
        log_effects({{.key = "k", .value = std::string(kValueBytes, 'x')}});
      run_ms(5);
    }
  }
  storage::Lsn snapshot(Member& member) {
    Persistence& persistence = member.node->persistence();
    EXPECT_TRUE(persistence.start_snapshot().ok());
    EXPECT_TRUE(wait_for([&] { return !persistence.snapshot_in_progress(); }));
    run_ms(10);
    return persistence.newest_snapshot()->lsn;
  }
  static std::vector<storage::Lsn> snapshots(Member& member) {
    std::vector<storage::Lsn> cuts;
    const auto names = storage::list_snapshots(member.host.disk, member.options.values().data_dir);
    for (const storage::SnapshotName& name : *names) cuts.push_back(name.lsn);
    return cuts;
  }
  static storage::Lsn oldest(Member& member) { return member.node->log().wal().oldest_lsn(); }
};

}  // namespace kvorum::server
