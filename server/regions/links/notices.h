// Exchanges *notices*: unlogged messages with a region's format version, eviction settings and
// recently used keys. Other regions relay them, and they may be lost. Belongs to the loop.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "absl/container/btree_map.h"
#include "server/engine/keys/eviction.h"
#include "server/links/leader_connections.h"
#include "server/regions/state/ledger.h"
#include "server/regions/transport/link_messages.h"

namespace kvorum::server {

class Notices {
 public:
  // A link on which both ends support notices.
  struct Neighbour {
    storage::RegionId region;
    LinkChannel* channel;
  };

  Notices(TaskContext& task, Eviction& eviction, const Ledger& ledger);
  Notices(const Notices&) = delete;
  Notices& operator=(const Notices&) = delete;
  ~Notices();

  void received(link::Notice notice, std::span<const Neighbour> neighbours);
  // Sends this region's notice if it is due, and tells Eviction about the other regions. `merging`:
  // some of their writes and evictions are not applied here yet.
  void tick(std::span<const Neighbour> neighbours, bool merging);
  // The lowest format version among all regions; 0 until each has reported its own.
  [[nodiscard]] uint32_t lowest_version() const;

 private:
  struct Heard {
    link::Notice notice;  // without keys
    int64_t at_us = 0;    // TurnClock::patience_us()
  };

  [[nodiscard]] std::vector<link::Notice::Use> take_uses();
  void pass_on(link::Notice notice, std::span<const Neighbour> neighbours) const;
  [[nodiscard]] bool is_recent(const Heard& heard) const;
  [[nodiscard]] int64_t eviction_wait_us(bool limit_is_new, bool merging) const;
  [[nodiscard]] Eviction::OtherRegions other_regions(bool merging) const;

  TaskContext& task_;
  Eviction& eviction_;
  const Ledger& ledger_;
  absl::btree_map<storage::RegionId, Heard> heard_;
  uint64_t told_limit_bytes_;
  size_t told_neighbours_ = 0;
  // TurnClock::patience_us()
  int64_t next_us_ = 0, limit_is_new_until_us_ = 0;
};

}  // namespace kvorum::server
