// Reads a path of a document for a reply. Errors go to the budget. One thread.
#pragma once

#include <string>
#include <string_view>

#include "storage/json/matches.h"
#include "storage/search/query_budget.h"

namespace kvorum::search {

// Empty also after an error.
[[nodiscard]] json::Matches find_path_matches(std::string_view document, const json::Path& path,
                                              QueryBudget& budget);
// The text of a JSON array of all of them. REQUIRES: there is one.
[[nodiscard]] std::string as_json_array(std::string_view document, const json::Matches& matches,
                                        QueryBudget& budget);

}  // namespace kvorum::search
