#include "storage/search/vectors/link_choice.h"

#include <algorithm>
#include <span>

namespace kvorum::search {

std::vector<NodeNumber> choose_links(std::vector<Neighbour> candidates, size_t most,
                                     absl::FunctionRef<float(NodeNumber, NodeNumber)> distance) {
  constexpr size_t kLeastLinks = 4;
  const bool all_fit = candidates.size() < most;
  std::ranges::sort(candidates);
  std::vector<NodeNumber> chosen;
  while (!candidates.empty() && chosen.size() < std::min(kLeastLinks, most)) {
    const size_t chosen_earlier = chosen.size();
    for (const Neighbour& each : std::exchange(candidates, {})) {
      if (chosen.size() == most) break;
      const auto rules_out = [&](NodeNumber other) {
        return distance(other, each.second) < each.first;
      };
      if (!all_fit && std::ranges::any_of(std::span(chosen).subspan(chosen_earlier), rules_out)) {
        candidates.push_back(each);
      } else {
        chosen.push_back(each.second);
      }
    }
  }
  return chosen;
}

}  // namespace kvorum::search
