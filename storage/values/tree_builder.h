// Builds a tree from many rows at once, leaf by leaf. That is several times quicker than inserting
// them, which searches for each row and divides each leaf. Pure functions, any thread.
#pragma once

#include <string_view>

#include "storage/values/tree.h"

namespace kvorum::storage {

// False, with the tree still empty, if the rows have to be inserted one by one: in order kHash
// because a name may be there twice, their hashes cluster or they are too many, in order kScore
// because they are not sorted. REQUIRES: the tree is empty, and its order is not kName.
[[nodiscard]] bool build_tree(std::string_view rows, Tree& tree);

}  // namespace kvorum::storage
