// How the search commands get at an index. Functions that return false have replied with an error.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <vector>

#include "server/engine/access/selector.h"
#include "server/engine/command/command.h"
#include "storage/search/indexes.h"
#include "storage/search/query_defaults.h"

namespace kvorum::server {

inline constexpr std::string_view kNoIndexesInRegions = "ERR regions have no search indexes";

// What a command that reads an index does at this node (shard_parts.h).
enum class SearchRole : uint8_t {
  kWhole,  // without other shards
  kPart,
  kMerge,
};
[[nodiscard]] SearchRole role_in_search(const CommandContext& context);
// Fails in a script or transaction.
[[nodiscard]] bool check_may_wait_for_shards(CommandContext& context);
// Fails unless ReadState::parts has the parts of all shards, if the role needs them.
[[nodiscard]] bool check_parts(CommandContext& context);

// The index that this argument names, perhaps by an alias; null if there is none.
[[nodiscard]] search::NamedIndex* find_index(CommandContext& context, size_t argument = 1);
// The index of argument 1, if it is ready and the user may read it. Else null, after an error.
[[nodiscard]] search::NamedIndex* open_for_query(CommandContext& context);

// The index of argument 1, if the user may read it. It need not be built. Else null, after an
// error.
[[nodiscard]] const search::NamedIndex* open_definition(CommandContext& context);
[[nodiscard]] search::QueryDefaults defaults_for(CommandContext& context,
                                                 const search::NamedIndex& named);
[[nodiscard]] search::WordLists all_dictionaries(CommandContext& context);

// Fails while the cluster's format is older than this feature.
[[nodiscard]] bool check_format_version(CommandContext& context, std::string_view feature);
// The user needs these rights for all of the index's prefixes. If those are unknown, for all keys.
[[nodiscard]] bool check_index_rights(CommandContext& context,
                                      const absl::StatusOr<search::Definition>& definition,
                                      KeyUse use);
// A dictionary is not a key, but ACL key patterns apply to its name.
[[nodiscard]] bool check_dictionary_rights(CommandContext& context, std::string_view name,
                                           KeyUse use);
// Fails if this version of kvorum cannot use the definition.
[[nodiscard]] bool check_index_definition(CommandContext& context, const search::NamedIndex& named);
// Fails then too, and if this node has not built the index as far as the command needs.
[[nodiscard]] bool check_index_stage(CommandContext& context, const search::NamedIndex& named);

// Hashes without their hidden fields. Valid until the command ends.
using ShownValues = std::vector<const storage::Entry*>;
// Removes or hides what has expired among the index's keys, as a lookup of each would.
// Fails if that makes this node give the index up. REQUIRES: it is refreshed, and not given up.
[[nodiscard]] bool leave_out_expired(CommandContext& context, const search::NamedIndex& named,
                                     ShownValues* shown = nullptr);

// A simple string as in Redis, unless a line break in it needs a bulk string.
void reply_index_text(resp::ReplyWriter& reply, std::string_view text);

// From 0 to 1. Only a ready index gives 1.
[[nodiscard]] double progress_of(uint64_t keys, uint64_t unread_keys, bool is_ready);

}  // namespace kvorum::server
