// Read and write quorums of regions (docs/regions.md, Quorums). Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "server/engine/node.h"
#include "server/regions/links/links.h"

namespace kvorum::server {

// How many regions the session's commands need, this one included.
struct QuorumSizes {
  size_t read = 1, write = 1;
};
[[nodiscard]] QuorumSizes quorum_sizes(const Options& options, const Session& session,
                                       const storage::RegionTable& table);

inline constexpr std::string_view kQuorumsNeedSingleNodes =
    "ERR quorums of several regions need regions of one node each";

class Quorums {
 public:
  // `round` counts across leaderships, as sessions outlive them.
  Quorums(Node& node, const Ledger& ledger, Links& links, uint64_t& round)
      : node_(node), ledger_(ledger), links_(links), round_(round), first_round_(++round) {}

  // For a command on keys that is about to run.
  [[nodiscard]] Placement place(Session& session, bool writes);
  // See RegionInterface::extend_gate and confirmed.
  void extend_gate(const Session& session, bool wrote, std::optional<Gate>& gate) const;
  [[nodiscard]] std::span<const storage::Lsn> confirmed() const { return confirmed_; }

  // The round to ask the links for, at the end of a turn.
  uint64_t begin_round();
  // True if commands or replies that wait may go on.
  bool follow_links();

 private:
  [[nodiscard]] Placement place_read(Session& session, size_t others);

  Node& node_;
  const Ledger& ledger_;
  Links& links_;
  uint64_t& round_;
  const uint64_t first_round_;  // nobody waits for this one
  bool round_wanted_ = false;
  // What has arrived over a link stays true when the link is lost.
  absl::btree_map<storage::RegionId, storage::Lsn> confirmed_by_;
  absl::btree_map<storage::RegionId, uint64_t> answered_by_;
  std::vector<storage::Lsn> confirmed_;  // highest first
};

}  // namespace kvorum::server
