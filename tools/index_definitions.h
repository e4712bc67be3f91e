// Reads the stored definitions of search indexes and aliases (storage::kIndexesKey). Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/keyspace/effect.h"

namespace kvorum::tools {

// The arguments of FT.CREATE after the index's name, with the fields of each FT.ALTER.
[[nodiscard]] std::vector<std::string_view> arguments_of_definition(std::string_view stored);

[[nodiscard]] bool changes_indexes(const storage::Effect& effect);
// Such as `define index "i": ON HASH SCHEMA t TAG`; nullopt unless changes_indexes().
[[nodiscard]] std::optional<std::string> describe_index_change(const storage::Effect& effect);

}  // namespace kvorum::tools
