// Counters that INFO shows. Plain numbers, changed on the loop only.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/container/node_hash_map.h"
#include "absl/hash/hash.h"
#include "base/text.h"
#include "server/engine/command/command.h"
#include "server/engine/stats/latency.h"

namespace kvorum::server {

struct Command;
struct HotKeys;

struct CommandStatistics {
  uint64_t calls = 0;
  uint64_t microseconds = 0;
  uint64_t rejected_calls = 0;
  uint64_t failed_calls = 0;
  LatencyHistogram latency;

  void count_call(int64_t duration_us, bool failed);
};

// A rate over the last 16 samples of 100 ms, as Redis' instantaneous figures.
class RateMeter {
 public:
  void sample(int64_t now_us, uint64_t total);
  double per_second() const;

 private:
  static constexpr size_t kSamples = 16;
  std::array<double, kSamples> rates_{};
  size_t next_ = 0;
  int64_t last_us_ = 0;
  uint64_t last_total_ = 0;
};

// Counts what this node's clients have sent, wherever it was executed, so that the figures of
// several nodes can be added up. Hits, misses and expired keys are those of the keyspace here.
struct Statistics {
  // Hash and equality by which a copy of a command's row, with other flags, counts as that command.
  struct SameCommand {
    size_t operator()(const Command* command) const {
      return absl::Hash<const void*>()(command->name.data());
    }
    bool operator()(const Command* a, const Command* b) const {
      return a->name.data() == b->name.data();
    }
  };

  uint64_t connections_received = 0;
  uint64_t connections_rejected = 0;
  uint64_t evicted_clients = 0;
  uint64_t evicted_cursors = 0;
  uint64_t commands_processed = 0;
  uint64_t commands_forwarded = 0;  // of these, executed by another node
  uint64_t replies_from_log = 0;    // of these, answered from their record: the leader was lost
  uint64_t commands_for_other_nodes = 0;  // not of these: executed here for clients of others
  uint64_t microseconds_for_other_nodes = 0;
  // Published messages that another node with subscribers may not have got, once for each such
  // node.
  uint64_t messages_lost = 0;
  uint64_t keyspace_hits = 0;
  uint64_t keyspace_misses = 0;
  uint64_t expired_keys = 0;
  uint64_t expired_fields = 0;
  uint64_t evicted_keys = 0;
  uint64_t evicted_scripts = 0;
  int64_t active_expiry_us = 0;
  uint64_t unfinished_expiry_cycles = 0;  // they left expired keys for the next one
  uint64_t checked_dump_payloads = 0;
  // Of followers and of Redis replicas: copies that were begun, and whether the log reached back to
  // where they had stopped.
  uint64_t full_syncs = 0, partial_syncs = 0, failed_partial_syncs = 0;
  uint64_t replication_input_bytes = 0, replication_output_bytes = 0;
  // Host::network_bytes() at the last reset, which the host does not know of.
  uint64_t input_bytes_at_reset = 0, output_bytes_at_reset = 0;
  int64_t maxmemory_exceeded_us = 0;
  uint64_t reads_processed = 0, writes_processed = 0;  // socket reads and writes
  uint64_t error_replies = 0;
  uint64_t protocol_errors = 0;
  uint64_t rollbacks = 0;
  uint64_t request_id_hits = 0;                 // retries that got the first reply
  uint64_t request_id_refusals = 0;             // for lack of room
  uint64_t lazily_freed = 0;                    // see Keyspace::unreclaimed()
  uint64_t defrag_hits = 0, defrag_misses = 0;  // blocks that were moved, and left
  uint64_t defrag_key_hits = 0, defrag_key_misses = 0;
  int64_t defrag_us = 0;  // from the beginning to the end of each pass
  uint64_t denied_authentication = 0;
  uint64_t denied_commands = 0, denied_keys = 0, denied_channels = 0;
  int64_t denial_logged_us = 0;  // monotonic; a denied AUTH is logged once a second at most
  uint64_t output_limit_disconnections = 0, query_limit_disconnections = 0;
  uint64_t delayed_syncs = 0;  // writes of the log that have taken two seconds or more
  uint64_t loop_turns = 0;
  uint64_t loop_us = 0;      // of these turns, without the wait for events
  uint64_t commands_us = 0;  // of that, in commands that ran here
  RateMeter commands_rate, turns_rate, loop_us_rate, input_rate, output_rate;
  RateMeter replication_input_rate, replication_output_rate;
  std::shared_ptr<HotKeys> hot_keys;  // from HOTKEYS START to HOTKEYS RESET
  // Rows stay where they are.
  absl::node_hash_map<const Command*, CommandStatistics, SameCommand, SameCommand> commands;
  absl::flat_hash_map<std::string, uint64_t, base::TextHash, std::equal_to<>>
      errors;  // by prefix: "ERR", "WRONGTYPE"

  // Scripts can make up codes, so `errors` is limited.
  static constexpr size_t kMaxErrorCodes = 128, kMaxErrorCodeBytes = 32;
  static std::string_view error_code(std::string_view reply);  // of "-CODE text" as it was written
  void count_error(std::string_view reply) { count_error_code(error_code(reply), 1); }
  void count_error_code(std::string_view code, uint64_t times);
  void reset();  // CONFIG RESETSTAT
};

}  // namespace kvorum::server
