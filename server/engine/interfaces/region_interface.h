// Everything that the engine knows of regions (docs/operate/regions.md). server/regions/ implements
// it. Without regions a command only tests RegionStatus::active. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/interfaces/loop_participant.h"
#include "storage/disk/types.h"
#include "storage/keyspace/databases.h"
#include "storage/keyspace/effect.h"

namespace kvorum::storage {
class Entry;
struct SharedChange;
}  // namespace kvorum::storage

namespace kvorum::server {

// The region's state according to the log. Every node has it.
struct RegionStatus {
  [[nodiscard]] bool is_shared(int database) const { return storage::has_table(shared, database); }

  bool active = false;  // this cluster is a region, or is becoming one
  size_t members = 0;   // regions, with this one
  // Bit n stands for database n. Shared: all regions write it. Foreign: another region writes it.
  uint32_t shared = 0, foreign = 0;
  bool writes_users = true;  // and functions; true in the primary region, and without regions
  // Every region has this format version or a later one, so records may use it. 0: not known.
  uint32_t common_version = 0;
  // The first record that other regions or a merge may still need. Every node keeps the log from
  // there on, as each may be the next leader.
  storage::Lsn backlog_from = storage::Lsn::max();
};

inline constexpr FixedRefusal kExpiryUnknown = {
    RefusalKind::kTryAgain,
    "This region cannot tell whether the key has expired: no other region has "
    "confirmed its clock since it started"};

// A region that has restarted and reaches no other one cannot tell whether its clock is right.
struct ClockDoubt {
  [[nodiscard]] bool refuses_keys() const { return refuses_up_to != storage::Hlc{0}; }

  // Expiry times up to this have certainly passed. Only a write removes a key that expires later.
  int64_t due_ms = INT64_MAX;
  // Keys last changed up to this stamp may have got their expiry from another clock.
  storage::Hlc hides_up_to{0};
  // Like hides_up_to, after a gap too long for an ordinary restart: reads of such keys are refused.
  storage::Hlc refuses_up_to{0};
};

class RegionInterface : public LoopParticipant {
 public:
  // --- Commands. REQUIRES: RegionStatus::active.
  // Decides whether a command may run at this node now. Never returns kForwarded.
  virtual Placement place(Session& session, const Command& command, resp::Arguments arguments) = 0;
  // For a command inside a transaction, a script or ONCE, and for one that has waited for a key:
  // why it cannot run in this region.
  virtual Refusal refusal(const Session& session, const Command& command,
                          resp::Arguments arguments) = 0;
  // The command has run at the leader: adds the other regions that its reply has to wait for.
  virtual void extend_gate(const Session& session, bool wrote, std::optional<Gate>& gate) = 0;
  // See GateView::in_regions.
  [[nodiscard]] virtual std::span<const storage::Lsn> confirmed() const = 0;

  // --- The leader's changes. REQUIRES: RegionStatus::active.
  // In place of KeyChanges::apply_here(): applies the effect, and notes it for the other regions.
  // Refuses the running command if this region may not make it.
  virtual bool change(const storage::Effect& effect) = 0;
  // Applies the change to a key of a shared database, and notes it even if it has no effect here.
  // SharedChange::seen_expiry_ms is filled in. True if it has emptied a collection.
  virtual bool change_shared(storage::SharedChange change) = 0;
  // The open record is about to be sealed, or was taken back.
  virtual void record_ends(bool sealed) = 0;

  // The time of day that the region goes by, if its own clocks show `own_us`. Called whenever the
  // clocks are read. REQUIRES: RegionStatus::active.
  virtual int64_t judge_time(int64_t /*monotonic_us*/, int64_t own_us) { return own_us; }
  // True if the key is known to have got its expiry from the unconfirmed clock that this leader
  // still goes by. ClockDoubt's stamps do not apply to such a key.
  [[nodiscard]] virtual bool gave_expiry(const storage::Entry& /*entry*/) const { return false; }
};

struct RegionHandle {
  RegionInterface* operator->() const { return implementation; }

  RegionStatus status;
  ClockDoubt doubt;
  RegionInterface* implementation = nullptr;  // null in a node made without regions
};

}  // namespace kvorum::server
