// The work of a region's leader. An instance lasts for one leadership, or until records are undone;
// the next one recovers its state from the log. A region's only node also has an instance, which
// only sends, while a full disk keeps it from leading. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "server/engine/log/log_fence.h"
#include "server/regions/backlog/backlog_room.h"
#include "server/regions/backlog/own_record_search.h"
#include "server/regions/core/intake.h"
#include "server/regions/core/quorums.h"
#include "server/regions/links/links.h"
#include "server/regions/merge/merger.h"
#include "server/regions/writes/shared_expiry.h"

namespace kvorum::server {

class RegionLeader {
 public:
  // `saved`: see Ledger. `round`: see Quorums. `directory_checked`: see DirectoryCheck.
  RegionLeader(Node& node, storage::RegionTable table, RegionAlarms& alarms, RegionTime& time,
               DiskReserve& reserve, uint64_t& round, bool& directory_checked,
               std::function<void()> saved);

  // False: this object is stale and has to be replaced.
  [[nodiscard]] bool is_current() const;
  // True if links to other regions should be open. A region that must stop (Links::verdict()) sends
  // nothing, and on a full disk cannot log that it has stopped: others would wait on its links.
  [[nodiscard]] bool links_wanted() const;

  // True early in the leadership, when links may soon report the other regions' clocks.
  [[nodiscard]] bool awaits_first_links() const;

  Ledger& ledger() { return ledger_; }
  OwnNote& note() { return note_; }
  Merger& merger() { return merger_; }
  Links& links() { return links_; }
  Quorums& quorums() { return quorums_; }
  [[nodiscard]] const RegionTime& time() const { return time_; }
  [[nodiscard]] const BacklogRoom& room() const { return room_; }
  [[nodiscard]] const Intake& intake() const { return intake_; }
  // The records that `region` is known to have, according to its link and its own records.
  [[nodiscard]] storage::VersionVector vector_of(storage::RegionId region) const;

  // Adds the removal to the open record, or opens one.
  void remove(storage::RegionId region);

  // REQUIRES, for these: no record is open.
  void end_turn();
  void tick();
  // busy(): work remains. pausing(): work waits until clients have had their share of the time.
  [[nodiscard]] bool busy() const { return busy_; }
  [[nodiscard]] bool pausing() const { return pausing_; }

 private:
  [[nodiscard]] bool may_write() const;
  bool work(int64_t slice_us);
  bool work_without_writing(int64_t slice_us);
  [[nodiscard]] bool must_wait_for_commit() const;
  bool merge(int64_t slice_us);
  void follow_table();
  void beat();
  void raise_common_version();
  void note_absent_clocks();
  void tend_reserve(bool writes);
  void note_resume();
  void watch_others();

  Node& node_;
  RegionAlarms& alarms_;
  RegionTime& time_;
  DiskReserve& reserve_;
  const LogFence fence_;
  const bool began_copying_;
  const bool began_serving_;  // see ClusterStatus::serves()
  const int64_t began_us_ = node_.clock().patience_us();
  Ledger ledger_;
  OwnNote note_;
  Merger merger_;
  SharedExpiry expiry_;
  Links links_;
  Intake intake_;
  Quorums quorums_;
  BacklogRoom room_;
  std::unique_ptr<OwnRecordSearch> search_;
  storage::Lsn merged_lsn_{0};  // the newest record that merge() has made
  // The state at the last heartbeat, the empty record that beat() makes.
  storage::Lsn beat_data_lsn_{0};
  bool beat_was_merging_ = false;
  // Monotonic.
  int64_t beat_us_ = 0, resume_us_ = 0, watched_us_ = 0, worked_until_us_ = 0, pause_until_us_ = 0;
  int64_t clocks_asked_us_ = 0;
  uint64_t commands_ = 0;  // the node's command count when work was last done
  uint64_t turn_ = 0;      // of the loop, at the last end_turn()
  bool busy_ = false, pausing_ = false;
};

}  // namespace kvorum::server
