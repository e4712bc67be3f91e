// Compares the search indexes, their synonyms and their aliases at two servers. One thread.
#pragma once

#include <map>
#include <string>

#include "tools/compare/server.h"

namespace kvorum::compare {

struct IndexComparison {
  std::map<std::string, std::string> differences = {};  // by subject, such as `index "users"`
  std::string note = {};                                // what could not be compared
};

// Reads the source, then the copy. REQUIRES: database 0 is selected at both.
[[nodiscard]] IndexComparison compare_indexes(Server& source, Server& copy);

}  // namespace kvorum::compare
