// The matchers that read an index: those of numbers, places and keys. Those of terms and
// vectors have files of their own. Belongs to the node's loop.
#pragma once

#include <memory>

#include "storage/search/matcher.h"

namespace kvorum::search {

// REQUIRES: the query has no children.
[[nodiscard]] std::unique_ptr<Matcher> make_leaf_matcher(const Query& query, QueryContext& context);

}  // namespace kvorum::search
