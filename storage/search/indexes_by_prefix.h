// Finds the search indexes that cover a key, by their prefixes. Belongs to the node's loop.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"

namespace kvorum::search {

struct NamedIndex;

class IndexesByPrefix {
 public:
  // Both arguments have to live for as long as this is searched.
  void add(NamedIndex& named, std::span<const std::string> prefixes) {
    std::vector<std::string_view> sorted(prefixes.begin(), prefixes.end());
    std::ranges::sort(sorted);
    std::optional<std::string_view> last;
    for (const std::string_view prefix : sorted) {
      if (last.has_value() && prefix.starts_with(*last)) continue;
      last = prefix;
      indexes_[prefix].push_back(&named);
      const auto place = std::ranges::lower_bound(sizes_, prefix.size());
      if (place == sizes_.end() || *place != prefix.size()) sizes_.insert(place, prefix.size());
    }
  }
  // Visits each index once, also if several of its prefixes match.
  void for_each_index_of(std::string_view key, const auto& visit) const {
    for (const size_t size : sizes_) {
      if (size > key.size()) return;
      const auto found = indexes_.find(key.substr(0, size));
      if (found == indexes_.end()) continue;
      for (NamedIndex* named : found->second) visit(*named);
    }
  }

 private:
  // No prefix of an index begins with another one of the same index.
  absl::flat_hash_map<std::string_view, std::vector<NamedIndex*>> indexes_;
  std::vector<size_t> sizes_;  // of the prefixes, rising
};

}  // namespace kvorum::search
