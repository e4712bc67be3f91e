// Keeps a region's time of day and paces its stamps (docs/internals/region-protocol.md, Time).
// Feeds ClockVote from the links and the log, and tells the engine which keys may only look
// expired. Every node has one, as each may be the next leader. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/engine/keys/task_context.h"
#include "server/regions/state/alarms.h"
#include "server/regions/time/clock_vote.h"
#include "server/regions/time/own_expiries.h"
#include "server/regions/transport/link_messages.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

class RegionTime {
 public:
  RegionTime(TaskContext& task, std::function<void()> refresh_clock)
      : task_(task), refresh_clock_(std::move(refresh_clock)) {}

  // Call it when the keyspace has changed. `table` is null if this cluster is not a region, or no
  // longer serves as one; it then uses its own clock.
  void follow_log(const storage::RegionTable* table);
  // See RegionInterface::judge_time.
  int64_t judge(int64_t monotonic_us, int64_t own_us);
  // Notes the clocks that `region` has just reported, in reply to a request sent at `asked_us`
  // (monotonic). REQUIRES: no record is open.
  void hear(storage::RegionId region, int64_t asked_us, link::Clocks clocks);
  // Call it before a client's write. While in_doubt(), stamps ignore the clock until such a write.
  void write_begins();
  // Call it before this leader applies an effect of its own.
  void note_change(const storage::Effect& effect) {
    if (is_range()) own_expiries_.note(task_.keyspace(), effect, vote_.now_us() / 1000);
  }
  // See ClockVote::set_absent.
  void set_absent(std::vector<storage::RegionId> regions) { vote_.set_absent(std::move(regions)); }
  // Adds the last trusted time to the open record, at most twice a second, for the next start.
  void save();

  // The clock readings to send to other regions.
  [[nodiscard]] link::Clocks clocks() const;
  // Keys that expire by this time have expired in all regions whose clocks are right.
  [[nodiscard]] int64_t due_everywhere_ms() const;
  // See ClockVote::ahead_us.
  [[nodiscard]] int64_t ahead_ms(storage::RegionId region) const;
  // The clock differs from the time that the log knows, and no other region has confirmed it: the
  // true time is somewhere between the two.
  [[nodiscard]] bool is_range() const { return vote_.earliest_us() < vote_.now_us(); }
  // True if that range is longer than a minute, which an ordinary restart does not explain.
  [[nodiscard]] bool in_doubt() const;
  // See RegionInterface::gave_expiry.
  [[nodiscard]] bool gave_expiry(const storage::Entry& entry) const {
    return own_expiries_.contains(task_.keyspace(), entry);
  }
  // Raises alarms for clocks that disagree, and while in_doubt().
  void raise_alarms(const storage::RegionTable& table, RegionAlarms& alarms) const;

 private:
  void adopt_doubt(const storage::StoredTime& stored, int64_t monotonic_us, int64_t own_us);
  void doubt_keys();
  void review_own_expiries(int64_t monotonic_us);
  void pace_stamps();

  TaskContext& task_;
  const std::function<void()> refresh_clock_;  // see Node::refresh_clock()
  ClockVote vote_;
  std::optional<int64_t> own_offset_us_;  // the own clock minus the monotonic one, at judge()
  bool alone_ = true, joining_ = false;
  std::string stored_;  // the value of kRegionTimeKey, as last read or written here
  int64_t saved_us_ = 0;
  // While the clock is unconfirmed: keys stamped up to here were written before the region began to
  // go by it, so they may only look expired.
  std::optional<storage::Hlc> doubted_until_;
  int64_t doubted_offset_us_ = 0;  // own_offset_us_ when doubted_until_ was set
  OwnExpiries own_expiries_;
  int64_t expiries_offset_us_ = 0;  // the time that gave them, minus the monotonic one
  bool wrote_in_doubt_ = false;
  // The stamps' lead over the time of day. They keep it once a wrong clock has moved them ahead.
  int64_t stamps_ahead_ms_ = 0;
  std::optional<int64_t> stamp_base_ms_;  // the time that the last pace_stamps() used
};

}  // namespace kvorum::server
