// Reads the definition of a search index from a reply of FT.INFO in RESP2, as Redis, valkey-search
// or kvorum gives it. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "resp/reply_reader.h"

namespace kvorum::resp {

struct IndexInfo {
  // Of FT.CREATE, after the index's name. They include what kvorum lacks, so that it refuses them.
  std::vector<std::string> arguments;
  // What decides results, in words that are the same for all servers: "PREFIX" → "1 user:",
  // "field age" → "$.age NUMERIC SORTABLE".
  std::map<std::string, std::string> traits;
};

[[nodiscard]] IndexInfo read_index_info(const Reply& info);

// In a list of names and values; a null reply if it is not there.
[[nodiscard]] const Reply& value_named(const Reply& list, std::string_view name);

}  // namespace kvorum::resp
