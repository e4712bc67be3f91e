// The default of maxmemory, from the memory-limits of all data nodes. Each holds all data, so
// it rises only when all have room for it. It falls only when a majority of the voters asks for it,
// so one node's mistake costs no keys. The leader keeps it in the log. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "server/cluster/settings/peer_files.h"
#include "server/cluster/view/cluster_view.h"
#include "storage/keyspace/witness_keys.h"

namespace kvorum::server {

class Node;

inline constexpr uint64_t kUnlimitedMemory = UINT64_MAX;

struct MemberFit {
  bool voter = true;
  std::optional<uint64_t> bytes;  // what its limit gives, or kUnlimitedMemory; nullopt: not told
};
// The rule. `present`: the default so far, or kUnlimitedMemory if there is none; then the smallest
// limit decides, if the data fits it.
[[nodiscard]] uint64_t agreed_maxmemory(std::span<const MemberFit> members, uint64_t present,
                                        uint64_t data_bytes);
// A region has bases and other regions' databases outside maxmemory, so it gets a smaller share. If
// that would cost keys, it keeps its present value, or else gets the usual one.
[[nodiscard]] uint64_t maxmemory_of_region(std::span<const MemberFit> members,
                                           std::span<const MemberFit> with_smaller_share,
                                           uint64_t present, uint64_t data_bytes);

// The members that are witnesses, each with the memory it has reported, or else the stored value.
[[nodiscard]] storage::WitnessList list_witnesses(const ClusterView& cluster,
                                                  const PeerFiles& files,
                                                  const storage::Keyspace& keyspace);

class ClusterMemory {
 public:
  ClusterMemory(Node& node, const ClusterView& cluster, const PeerFiles& files);

  // True if the default of maxmemory has changed, and this node's own value has to follow.
  [[nodiscard]] bool tick();
  // The cluster has more data than this node's memory-limit is good for.
  [[nodiscard]] bool too_small() const;

 private:
  [[nodiscard]] uint64_t agree();
  // How much data this node can bear, if maxmemory allows more than that.
  [[nodiscard]] std::optional<uint64_t> exceeded_capacity() const;
  void warn_if_exceeded();
  [[nodiscard]] uint64_t memory_for_writes() const;
  void follow_write_limits();
  void size_option(std::string_view name, uint64_t usable_bytes);

  Node& node_;
  const ClusterView& cluster_;
  const PeerFiles& files_;
  const uint64_t usable_bytes_;   // of this node, for keys; 0: no limit
  const uint64_t fitting_bytes_;  // the largest maxmemory that they bear
  uint64_t default_bytes_;        // 0: no limit
  // The usable memory of a data node and of a witness.
  std::pair<uint64_t, uint64_t> writes_sized_for_{usable_bytes_, 0};
  bool warned_ = false;
};

}  // namespace kvorum::server
