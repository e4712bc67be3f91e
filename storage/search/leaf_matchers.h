// The matchers that read an index: those of words, tags, numbers and places, and the scores that
// words give. Belongs to the node's loop.
#pragma once

#include <memory>

#include "storage/search/matcher.h"

namespace kvorum::search {

// REQUIRES: the query has no children.
[[nodiscard]] std::unique_ptr<Matcher> make_leaf_matcher(const Query& query, QueryContext& context);

// Each with the score 0.
[[nodiscard]] Hits all_documents(const QueryContext& context);

}  // namespace kvorum::search
