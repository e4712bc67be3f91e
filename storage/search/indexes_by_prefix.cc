#include "storage/search/indexes_by_prefix.h"

#include <algorithm>
#include <optional>

namespace kvorum::search {

void IndexesByPrefix::add(NamedIndex& named, std::span<const std::string> prefixes) {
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

void IndexesByPrefix::for_each_index_of(std::string_view key,
                                        absl::FunctionRef<void(NamedIndex&)> visit) const {
  for (const size_t size : sizes_) {
    if (size > key.size()) return;
    const auto found = indexes_.find(key.substr(0, size));
    if (found == indexes_.end()) continue;
    for (NamedIndex* named : found->second) visit(*named);
  }
}

}  // namespace kvorum::search
