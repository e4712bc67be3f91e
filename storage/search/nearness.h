// Phrases, slop, and the distances that some scorers use. An index keeps no positions of words: the
// text of each document that has all the words is read again. Belongs to the node's loop.
#pragma once

#include <span>

#include "storage/search/matcher.h"

namespace kvorum::search {

using WordParts = std::span<const Matcher* const>;

// Keeps the hits whose words satisfy SLOP and INORDER.
void keep_near(Hits& hits, WordParts parts, Nearness nearness, QueryContext& context);

// How far apart the document has the words; at least 1. It is the root of the summed squares of the
// least distance from each part to the next, rounded down. Parts that it lacks are passed over.
[[nodiscard]] double distance_of_words(DocumentNumber document, WordParts parts,
                                       QueryContext& context);

}  // namespace kvorum::search
