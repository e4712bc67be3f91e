// Keeps track of how keys are used, for the LRU and LFU policies: notes each use in the entry, and
// collects samples for the other nodes and regions. So the leader does not evict what is read only
// elsewhere, and the next leader knows what was read at this one. Belongs to the loop.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "base/random_numbers.h"
#include "server/engine/keys/used_key.h"
#include "server/engine/options/options.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

// A uniform sample of the uses since the last report.
class UsageSample {
 public:
  explicit UsageSample(base::RandomNumbers& random) : random_(random) {}

  // Whether there is anybody to report to. If not, nothing is collected.
  void set_wanted(bool wanted) { wanted_ = wanted; }
  [[nodiscard]] bool wanted() const { return wanted_; }
  void offer(const UsedKey& used);
  // Empty if the last report was only a moment ago.
  std::vector<UsedKey> take_report(int64_t monotonic_us);

 private:
  base::RandomNumbers& random_;
  bool wanted_ = false;
  std::vector<UsedKey> sample_;
  uint64_t offered_ = 0;  // since the last report
  int64_t next_report_us_ = 0;
};

class KeyUsage {
 public:
  KeyUsage(base::RandomNumbers& random, const Options& options)
      : random_(random), options_(options), for_nodes_(random), for_regions_(random) {}

  // A command on this node uses the entry.
  void note(const storage::Keyspace& keyspace, int database, const storage::Entry& entry);
  // Another node of this cluster has reported these.
  void note_reported(const storage::Keyspace& keyspace, std::span<const UsedKey> keys);
  // Another region has reported this entry. `used.prefix` is ignored: each region has its own.
  void note_of_region(const storage::Keyspace& keyspace, const storage::Entry& entry, UsedKey used);

  // The uses at this node and, at a leader, in other regions.
  UsageSample& for_nodes() { return for_nodes_; }
  // The uses at all nodes of this cluster.
  UsageSample& for_regions() { return for_regions_; }

 private:
  bool raises(uint8_t frequency);

  base::RandomNumbers& random_;
  const Options& options_;
  UsageSample for_nodes_, for_regions_;
};

}  // namespace kvorum::server
