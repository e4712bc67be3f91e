// Writes chosen keys of a restored keyspace into a running cluster. Each key is one RESTORE, so it
// arrives whole or not at all, and the server decides whether it exists. Blocks; one thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/progress.h"
#include "storage/restore/replay.h"
#include "tools/change_filter.h"
#include "tools/recover/cluster_client.h"

namespace kvorum::tools {

struct RecoverOptions {
  KeyFilter keys;
  bool replace = false;
  bool keep_expired = false;
  bool dry_run = false;
};

enum class KeyOutcome : uint8_t { kCreated, kReplaced, kExists, kExpired, kFailed };
inline constexpr size_t kKeyOutcomes = 5;

[[nodiscard]] inline bool is_written(KeyOutcome outcome) {
  return outcome == KeyOutcome::kCreated || outcome == KeyOutcome::kReplaced;
}

struct RecoveredKey {
  enum class Kind : uint8_t { kKey, kIndex, kAlias };  // the last two have their name in `key`

  int database = 0;
  std::string_view key;
  KeyOutcome outcome = KeyOutcome::kCreated;
  std::string_view error;  // the server's, with kFailed
  Kind kind = Kind::kKey;
};

struct RecoverCounts {
  [[nodiscard]] uint64_t of(KeyOutcome outcome) const {
    return outcomes[static_cast<size_t>(outcome)];
  }

  uint64_t matched = 0;
  std::array<uint64_t, kKeyOutcomes> outcomes{};
  uint64_t kept_expired = 0;     // written keys that had expired
  uint64_t expired_fields = 0;   // in written hashes
  uint64_t of_other_shards = 0;  // not among `matched`
  uint64_t created_indexes = 0, created_aliases = 0;
  uint64_t failed_definitions = 0;  // of indexes and aliases
};

// Goes on after a key that is refused, and stops if the cluster takes no writes. Both are errors.
// Then recovers the keys' search indexes. kNotFound: nothing matches. `counts` is valid after an
// error too.
[[nodiscard]] absl::Status recover_keys(const storage::RestoredData& data,
                                        const RecoverOptions& options, ClusterClient& cluster,
                                        absl::FunctionRef<void(const RecoveredKey&)> show,
                                        base::Progress& progress, RecoverCounts& counts);

}  // namespace kvorum::tools
