// Read and write quorums of regions (docs/operate/regions.md, Quorums). Belongs to the loop.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "absl/container/btree_map.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/node.h"
#include "server/regions/links/links.h"
#include "server/regions/merge/merger.h"

namespace kvorum::server {

// How many regions the session's commands need, this one included.
struct QuorumSizes {
  size_t read = 1, write = 1;
};
// `members`: see quorum_members().
[[nodiscard]] QuorumSizes quorum_sizes(const Options& options, const RegionSession& session,
                                       size_t members);

inline constexpr std::string_view kQuorumsNeedSingleNodes =
    "ERR quorums of several regions need regions of one node each";
inline constexpr FixedRefusal kDirectoryUnverified = {
    RefusalKind::kTryAgain,
    "This data directory is a copy, and not all other regions have confirmed it yet: see "
    "REGION LIST"};

class Quorums {
 public:
  // `round` numbers the read-quorum requests. It outlives a leadership, as sessions do.
  Quorums(Node& node, const Ledger& ledger, const Merger& merger, Links& links, uint64_t& round);

  // Decides whether a command on keys runs now, waits for its read quorum, or is refused.
  [[nodiscard]] Placement place(Session& session, const Invocation& invocation, bool writes);
  // The error for a command inside the script that place() has just admitted; empty: it may run.
  [[nodiscard]] Refusal refusal_inside(const Session& session, const Invocation& invocation) const;
  // See RegionInterface::extend_gate and confirmed.
  void extend_gate(const Session& session, bool writes, std::optional<Gate>& gate) const;
  [[nodiscard]] std::span<const storage::Lsn> confirmed() const { return confirmed_; }

  void want_round() { round_wanted_ = true; }
  // Starts a new round if one is wanted, and returns the current one. Call it at the end of a turn.
  uint64_t begin_round();
  // Collects the links' acknowledgements. True if waiting commands or replies may proceed.
  bool follow_links();

 private:
  // Values of Gate::regions besides numbers. The members may change before a gate opens, so these
  // are counted when it opens.
  static constexpr uint8_t kMajorityGate = storage::kMaxRegions + 1, kAllGate = kMajorityGate + 1;

  [[nodiscard]] Placement place_read(Session& session, const Invocation& invocation, size_t others);
  [[nodiscard]] bool counts(storage::RegionId region) const;
  [[nodiscard]] size_t linked_members() const;
  [[nodiscard]] bool all_count_this_region() const;

  Node& node_;
  const Ledger& ledger_;
  const Merger& merger_;
  Links& links_;
  uint64_t& round_;
  const uint64_t first_round_;  // no session waits for this round
  bool round_wanted_ = false;
  // What has arrived over a link stays true when the link is lost.
  absl::btree_map<storage::RegionId, LoggedAndShown<storage::Lsn>> confirmed_by_;
  absl::btree_map<storage::RegionId, LoggedAndShown<uint64_t>> answered_by_;
  // The session whose command was admitted because its own keys are merged, though others are not.
  uint64_t session_judged_by_keys_ = 0;
  std::array<storage::Lsn, kAllGate> confirmed_{};  // by Gate::regions - 1
  size_t members_;
};

}  // namespace kvorum::server
