// Creates the search indexes and aliases of a restored keyspace in a running cluster, unless it has
// them. Blocks; one thread.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "storage/keyspace/keyspace.h"
#include "storage/search/synonyms.h"
#include "tools/recover/recover.h"

namespace kvorum::tools {

// Its texts point into the keyspace.
struct PastIndex {
  std::string_view name, definition;
  std::vector<std::string_view> aliases = {};
  search::Synonyms synonyms = {};
};

// The indexes that cover one of `keys`, or whose prefix matches `filter`, as they may be empty.
[[nodiscard]] std::vector<PastIndex> choose_indexes(const storage::Keyspace& keyspace,
                                                    const KeyFilter& filter,
                                                    std::span<const storage::Entry* const> keys);

// Goes on after a refusal, which it shows and counts. An error: the cluster does not answer.
[[nodiscard]] absl::Status recover_indexes(const std::vector<PastIndex>& indexes, bool dry_run,
                                           ClusterClient& cluster,
                                           absl::FunctionRef<void(const RecoveredKey&)> show,
                                           RecoverCounts& counts);

}  // namespace kvorum::tools
