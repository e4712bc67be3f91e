// How commands find, make and change the Bloom filter that their first argument names. Belongs to
// the loop.
#pragma once

#include <string_view>

#include "server/engine/command/command.h"
#include "server/engine/keys/key_access.h"
#include "storage/types/filter/filter.h"

namespace kvorum::server {

inline constexpr std::string_view kFilterNotFound = "ERR not found";

// Null unless the entry is a filter.
[[nodiscard]] const storage::Filter* filter_of(const storage::Entry* entry);
// False after an error reply. `filter` is null if the key is missing.
[[nodiscard]] bool find_filter(CommandContext& context, Lookup mode,
                               const storage::Filter*& filter);
// Null after an error reply.
[[nodiscard]] const storage::Filter* find_existing_filter(CommandContext& context, Lookup mode);

// Both return the filter as it is afterwards. Null: the command is refused (KeyAccess::refuse), and
// needs no further reply.
const storage::Filter* create_filter(CommandContext& context, const storage::FilterHeader& header,
                                     storage::FilterEvent event);
const storage::Filter* change_filter(CommandContext& context, std::string_view change,
                                     storage::FilterEvent event);

}  // namespace kvorum::server
