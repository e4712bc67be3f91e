// Tells from a source's INFO whether it can go on where this cluster is. That is asked before
// PSYNC, because a PSYNC that it cannot continue makes the source fork. Pure; any thread.
#pragma once

#include <cstdint>
#include <string_view>

namespace kvorum::server {

enum class SourceHistory : uint8_t {
  kAsk,          // it can go on, or INFO does not tell
  kFailingOver,  // it waits in FAILOVER for its new master, and takes no writes
  kSwitched,     // a switch to this cluster has made it a replica, exactly at this offset
  kOurReplica,   // it has become a replica of this cluster in another way
  kCatchesUp,    // a replica that does not have this offset yet
  kUnrelated,    // it has restarted without its history, or is another server
  kLacksWrites,  // it has replaced the old source, but has less of that one than this cluster
  kBacklogGone,  // it no longer has the commands after this offset
  kHeir,         // the same, but it has replaced the old source and has all that this cluster has
};

// `id`, `offset`: where this cluster is. `own_prefix`: how the ids that it gives to replicas begin.
[[nodiscard]] SourceHistory judge_source_history(std::string_view info, std::string_view id,
                                                 int64_t offset, std::string_view own_prefix);

}  // namespace kvorum::server
