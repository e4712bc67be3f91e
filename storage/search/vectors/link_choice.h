// Chooses which of its near nodes a node of an HNSW graph has links to. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"

namespace kvorum::search {

using NodeNumber = uint32_t;
using Neighbour = std::pair<float, NodeNumber>;  // with its distance

// HNSW's rule: nearest first, but none that is nearer to a chosen one than to the node. A vector at
// the centre of the others would rule them all out, and become everyone's only link. So while very
// few are chosen, the rule is applied again to the rest.
[[nodiscard]] std::vector<NodeNumber> choose_links(
    std::vector<Neighbour> candidates, size_t most,
    absl::FunctionRef<float(NodeNumber, NodeNumber)> distance);

}  // namespace kvorum::search
