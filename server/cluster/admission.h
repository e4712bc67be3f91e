// Which cluster a data directory belongs to: a new one waits for the birth of its cluster
// (birth.h), and at each start the log says who the members are. Belongs to the loop.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "server/cluster/core/cluster.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/host.h"
#include "server/engine/log/record_log.h"
#include "server/engine/options/options.h"
#include "server/engine/persistence/cluster_storage.h"

namespace kvorum::server {

class Users;

class Admission final : public ClusterStorage {
 public:
  Admission(Host& host, const Options& options, const Users& users, RecordLog& log,
            Cluster& cluster)
      : host_(host), options_(options), users_(users), log_(log), cluster_(cluster) {}

  absl::Status admit(storage::DataDirectory& directory, std::function<void()> load) override;
  bool has_peers() const override;
  void start(LoadedLog result, bool newborn) override;
  std::optional<SnapshotLabel> snapshot_label(bool another_node) const override;
  void log_replaced(const storage::SnapshotInfo& info) override { cluster_.log_replaced(info); }
  bool keyspace_differs() const override { return cluster_.keyspace_differs(); }
  bool keyspace_dropped() const override { return cluster_.snapshots().keyspace_dropped(); }
  bool has_writes_until(int64_t time_us) override {
    return cluster_.read_index().has_writes_until(time_us);
  }
  uint32_t version() const override { return cluster_.version(); }
  bool has_snapshot_turn(uint64_t data_bytes) override {
    return cluster_.snapshot_turns().ask(data_bytes);
  }
  void announce_archive_hold(storage::Lsn first, storage::Lsn archives_from) override {
    cluster_.standings().announce_archive_hold(first, archives_from);
  }
  bool log_ever_contained(storage::Position record) const override {
    return cluster_.replica().log().ever_contained(record);
  }
  absl::StatusOr<std::string> borrow_log(storage::Lsn first, storage::Lsn last) override {
    return cluster_.log_borrower().borrow(first, last);
  }
  bool hand_over_for_archive(storage::Lsn record) override {
    return cluster_.succession().hand_over_for_archive(record);
  }
  OutsideUse use_of_archive() const override { return cluster_.copy_check().use_of_archive(); }
  void adopt_archive() override { cluster_.copy_check().adopt_archive(); }
  bool any_member_has_archive() const override {
    return cluster_.standings().any_member_has_archive();
  }
  std::optional<storage::Lsn> leaders_archive_hold() const override {
    return cluster_.standings().leaders_archive_hold();
  }
  std::optional<uint64_t> announced_data_bytes() const override {
    return cluster_.witnesses().announced_data_bytes();
  }
  std::vector<storage::Lsn> follower_positions() const override;
  Supplement backup_supplement() const override;

 private:
  absl::StatusOr<replication::Membership> first_membership() const;
  void born(const peer::Birth& birth, bool learner);
  absl::Status check_grown() const;
  absl::Status grown(const peer::Birth& birth);
  void begin_with_founding_record(replication::ReplicaStart& start);
  void warn_of_placeholders() const;
  void warn_of_standalone_data(const replication::Membership& membership) const;

  Host& host_;
  const Options& options_;
  const Users& users_;
  RecordLog& log_;
  Cluster& cluster_;
  storage::DataDirectory* directory_ = nullptr;
  std::function<void()> load_;
  bool forms_ = false;                // this start has to wait for the birth of its cluster
  std::optional<peer::Birth> birth_;  // of the cluster this node is a member of
};

}  // namespace kvorum::server
