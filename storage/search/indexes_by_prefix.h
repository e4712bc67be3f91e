// Finds the search indexes that cover a key, by their prefixes. Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"

namespace kvorum::search {

struct NamedIndex;

class IndexesByPrefix {
 public:
  // Both arguments have to live for as long as this is searched.
  void add(NamedIndex& named, std::span<const std::string> prefixes);
  // Visits each index once, also if several of its prefixes match.
  void for_each_index_of(std::string_view key, absl::FunctionRef<void(NamedIndex&)> visit) const;

 private:
  // No prefix of an index begins with another one of the same index.
  absl::flat_hash_map<std::string_view, std::vector<NamedIndex*>> indexes_;
  std::vector<size_t> sizes_;  // of the prefixes, rising
};

}  // namespace kvorum::search
