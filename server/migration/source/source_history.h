// Decides from a source's INFO whether it can give this cluster a partial resync. Checked before
// PSYNC, because a full resync makes the source fork. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kvorum::server {

enum class SourceHistory : uint8_t {
  kAsk,                  // send PSYNC: the source can resume, or INFO does not tell
  kFailingOver,          // the source waits in FAILOVER for its new master, and takes no writes
  kSwitched,             // the source has switched roles with this cluster, exactly at this offset
  kOurReplica,           // the source has become a replica of this cluster in another way
  kCatchesUp,            // a replica that does not have this offset yet
  kUnrelated,            // the source has restarted without its history, or is another server
  kLacksWrites,          // the source has lost writes that this cluster has
  kPromotedLacksWrites,  // a promoted replica that lacks writes that this cluster has
  kBacklogGone,          // the source no longer has the commands after this offset
  kPromoted,             // a promoted replica with all writes, which needs a full resync
};

// This cluster's position in the source's replication stream.
struct SourcePosition {
  std::string id;  // the replication id; "?": the cluster has no copy yet
  int64_t offset = 0;
  int64_t last_write_offset = 0;  // after this offset only PINGs and messages have come
  // The source's address has changed. Only that tells a promoted replica from a source that has
  // restarted from an old dump.
  bool redirected = false;
  std::string descendant = {};  // the id of a server that is known to descend from the source
};

// `own_prefix`: how the ids that this cluster gives to replicas begin.
[[nodiscard]] SourceHistory judge_source_history(std::string_view info,
                                                 const SourcePosition& position,
                                                 std::string_view own_prefix);
// Whether the server has, or has had, the source's id or its descendant's. nullopt: it cannot be
// told.
[[nodiscard]] std::optional<bool> shares_history(std::string_view info,
                                                 const SourcePosition& position);
// Where the server's own history begins, if it is a master that was promoted from a replica;
// otherwise nullopt.
[[nodiscard]] std::optional<SourcePosition> position_at_promotion(std::string_view info);
// The id of the stream that the server followed until its promotion.
[[nodiscard]] std::string_view id_before_promotion(std::string_view info);
[[nodiscard]] bool shows_master_role(std::string_view info);
// The replicas that count for min-replicas-to-write; nullopt: the server needs none.
[[nodiscard]] std::optional<int64_t> good_replicas_in(std::string_view info);
// Empty: INFO does not tell.
[[nodiscard]] std::string_view replication_id_in(std::string_view info);

}  // namespace kvorum::server
