// A region's time of day and the pace of its stamps (docs/internals/region-protocol.md, Time). It
// feeds ClockVote from the links and the log, and tells the engine which keys may not be due after
// all. Every node has one, as each may be the next leader. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/engine/node.h"
#include "server/regions/state/alarms.h"
#include "server/regions/time/clock_vote.h"
#include "server/regions/transport/link_messages.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

class RegionTime {
 public:
  explicit RegionTime(Node& node) : node_(node) {}

  // Call it when the keyspace has changed. Null: this cluster is no region, or no longer serves as
  // one, and goes by its own clock.
  void follow_log(const storage::RegionTable* table);
  // See RegionInterface::judge_time.
  int64_t judge(int64_t monotonic_us, int64_t own_us);
  // The answer to a question that was sent at `asked_us` (monotonic) has just brought that region's
  // clocks. REQUIRES: no record is open.
  void hear(storage::RegionId region, int64_t asked_us, link::Clocks clocks);
  // A client's write is about to run. Until then a clock in doubt does not move the stamps.
  void write_begins();
  // See ClockVote::set_absent.
  void set_absent(std::vector<storage::RegionId> regions) { vote_.set_absent(std::move(regions)); }
  // Other regions' records may arrive from now on.
  void note_link();
  // Adds the agreed time to the open record, about once a second, for the next start.
  void save();

  // What to tell a region that has this version.
  [[nodiscard]] link::Clocks clocks_for(uint32_t version) const;
  // Keys that expire by then are due in all regions whose clocks are right.
  [[nodiscard]] int64_t due_everywhere_ms() const;
  // See ClockVote::ahead_us.
  [[nodiscard]] int64_t ahead_ms(storage::RegionId region) const;
  // The clock differs from the time that the log knows, and no other region has confirmed it: the
  // true time is somewhere between the two.
  [[nodiscard]] bool is_range() const { return vote_.earliest_us() < vote_.now_us(); }
  // The same, by more than an ordinary restart explains.
  [[nodiscard]] bool in_doubt() const;
  // Of wrong clocks, and of doubt.
  void raise_alarms(const storage::RegionTable& table, RegionAlarms& alarms) const;

 private:
  void doubt_keys();
  void pace_stamps();

  Node& node_;
  ClockVote vote_;
  std::optional<int64_t> own_offset_us_;  // the own clock minus the monotonic one, at judge()
  bool alone_ = true, joining_ = false;
  std::string stored_;  // the system key, as last read or written here
  int64_t saved_us_ = 0;
  // While this node leads with an unconfirmed clock: keys stamped up to here got their expiry from
  // another clock, so they may only look expired. Hlc::max() once other regions' keys may have
  // come.
  std::optional<storage::Hlc> doubted_until_;
  int64_t doubted_offset_us_ = 0;  // own_offset_us_ at that moment
  bool wrote_in_doubt_ = false;
  // Once a wrong clock has dragged the stamps ahead, they stay so far ahead of the time of day.
  int64_t stamps_ahead_ms_ = 0;
  std::optional<int64_t> stamp_base_ms_;  // the time that they went by at the last pace_stamps()
};

}  // namespace kvorum::server
