// The matcher of words, tags and missing fields. Belongs to the node's loop.
#pragma once

#include <memory>

#include "storage/search/matcher.h"

namespace kvorum::search {

[[nodiscard]] std::unique_ptr<Matcher> make_term_matcher(const Query& query, QueryContext& context);

}  // namespace kvorum::search
