// Makes rate limiters work in shared databases: an increment that creates a counter, and then an
// expiry, which opens a *window*. If the later of two such expiries won, regions that are cut off
// would extend each other's windows for ever. docs/internals/region-protocol.md, Windows. Belongs
// to the loop.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "server/engine/keys/task_context.h"
#include "server/regions/state/ledger.h"
#include "storage/keyspace/shared_change.h"
#include "storage/regions/region_record.h"

namespace kvorum::server {

class CounterWindows {
 public:
  CounterWindows(TaskContext& task, const Ledger& ledger) : task_(task), ledger_(ledger) {}

  // Call it before applying each change of this region. `entry`: the live value, or null.
  // Turns an expiry that opens a window into kFirstExpiry.
  void note_own(storage::SharedChange& change, const storage::Entry* entry);
  // Call it before applying each change of another region. `counted_unseen`: the change is a
  // kFirstExpiry, this region has changed the key concurrently, and no region has overwritten it
  // since.
  void note_arrived(const storage::SharedChange& change, const storage::RegionRecord& record,
                    bool counted_unseen);

  // True if some counters may have lost their expiry. If a link fails between the increment and the
  // expiry, this region's increments after the window create a counter that never expires.
  // False for up to 3 s, until every region has been heard from: one may have overwritten the key.
  [[nodiscard]] bool any_to_check() const;
  // Checks one such key, and returns the change that opens a window for it, if it needs one. The
  // change points into `name`. REQUIRES: any_to_check(); clients see all that has arrived.
  std::optional<storage::SharedChange> check_one(std::string& name);

 private:
  struct Window {
    int64_t length_ms = 0;
    storage::Hlc opened{0};  // the stamp of the expiry
  };
  struct Arrival {
    std::string name;         // in to_check_, unless the key has been replaced or checked since
    storage::Hlc noticed{0};  // the stamp of the log record in which the expiry has arrived
    int64_t noticed_us = 0;   // monotonic
  };

  [[nodiscard]] uint64_t hash_of(const storage::Effect& effect) const;
  void age();
  void forget_if_replaced(const storage::SharedChange& change, storage::Hlc stamp);

  TaskContext& task_;
  const Ledger& ledger_;
  // Hashes of the counters that this region has created lately. The second set is the older one.
  std::array<absl::flat_hash_set<uint64_t>, 2> created_;
  int64_t aged_us_ = 0;                                // monotonic
  absl::flat_hash_map<std::string, Window> to_check_;  // by base_key()
  std::deque<Arrival> arrivals_;                       // the oldest first
};

}  // namespace kvorum::server
