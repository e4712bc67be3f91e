// Keeps track of how keys are used, for the LRU and LFU policies: notes each use in the entry, and
// collects a sample for the other nodes. So the leader does not evict what is read only at
// followers, and the next leader knows what was read at this one. Belongs to the loop.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "base/random_numbers.h"
#include "server/engine/keys/used_key.h"
#include "server/engine/options/options.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class KeyUsage {
 public:
  KeyUsage(base::RandomNumbers& random, const Options& options)
      : random_(random), options_(options) {}

  // A command on this node uses the entry.
  void note(const storage::Keyspace& keyspace, int database, const storage::Entry& entry);
  // Another node has reported these.
  static void note_reported(const storage::Keyspace& keyspace, std::span<const UsedKey> keys);

  // Whether there are nodes to report to.
  void set_reporting(bool reporting) { reporting_ = reporting; }
  // The sample since the last report; empty if that was only a moment ago.
  std::vector<UsedKey> take_report(int64_t monotonic_us);

 private:
  bool raises(uint8_t frequency);

  base::RandomNumbers& random_;
  const Options& options_;
  bool reporting_ = false;
  std::vector<UsedKey> sample_;
  uint64_t offered_ = 0;  // uses offered to the sample since the last report
  int64_t next_report_us_ = 0;
};

}  // namespace kvorum::server
