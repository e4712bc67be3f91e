// Phrases and slop. An index keeps no positions of words: the text of each document that has all
// the words is read again. Belongs to the node's loop.
#pragma once

#include "storage/search/matcher.h"

namespace kvorum::search {

// Keeps the hits whose words satisfy SLOP and INORDER. Parts without words are ignored.
void keep_near(Hits& hits, const Matchers& parts, Nearness nearness, QueryContext& context);

}  // namespace kvorum::search
