// What a session has seen, and what its next read waits for. docs/internals/replication.md, What a
// connection has seen.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>

#include "storage/disk/types.h"

namespace kvorum::server {

// What a session's next command, such as a read or INFO, waits for at a follower (route.h).
struct ReadWait {
  enum class Index : uint8_t { kNotAsked, kAsked, kConfirmed };

  int64_t since_us = 0;  // TurnClock::patience_us()
  // For INFO and the like: the newest write that was answered when the wait began.
  storage::Lsn answered_lsn{0};
  // For CHANGES at a leader (newest_changes.h): its term when the wait began, and a Gate::read_us.
  storage::Term leader_term{0};
  int64_t leader_read_us = INT64_MIN;
  // At a leader: the command waits for the commit of users or options (uncommitted_settings.h).
  bool for_settings = false;
  // For a linearizable read at a follower (read_index.h). `round`: the round of requests that it
  // waits for. `inputs`: ConnectionFacts::inputs when it began to wait. `index_lsn`: the leader's
  // answer, once it is confirmed.
  Index index = Index::kNotAsked;
  uint64_t round = 0, inputs = 0;
  storage::Lsn index_lsn{0};
  // For unsubscribing at a follower: the marker behind the report that withdraws the counts.
  uint64_t withdrawal_marker = 0;
};

class GatheredParts;
class PatternJob;

struct ReadState {
  // What the command has waited for does not matter to the next one.
  void command_done() {
    if (wait) wait.reset();
    if (patterns != nullptr) patterns.reset();
    if (parts != nullptr) parts.reset();
  }
  void see(storage::Position position) { seen = std::max(seen, position); }

  // Newest record whose effects this client has seen, through any node: reads at this node wait
  // until it is applied, or until one of a later term is committed, which proves that it is in the
  // log or lost. Always the record's own position: positions of one history are ordered.
  storage::Position seen;
  std::optional<ReadWait> wait;
  std::shared_ptr<PatternJob> patterns;  // of the search that is about to run
  std::shared_ptr<GatheredParts> parts;  // the same, among several shards
  bool searches_shards = false;          // the newest command keeps other shards busy
  // Reads that arrived up to this ConnectionFacts::inputs need no new read index.
  uint64_t indexed_inputs = 0;
  // At a leader: a majority has answered since the commands up to this one arrived.
  uint64_t confirmed_inputs = 0;
  // The newest message that the leader had published at that index, and that leader's term.
  uint64_t indexed_message = 0;
  storage::Term indexed_term{0};
  int64_t hang_up_check_us = 0;  // while a subscription waits for the end of an outage; monotonic
};

}  // namespace kvorum::server
