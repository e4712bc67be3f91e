#include "storage/json/location.h"

#include "absl/container/inlined_vector.h"
#include "base/text.h"
#include "storage/json/limits.h"

namespace kvorum::json {

bool is_portable_name(std::string_view name) {
  return name.size() > 2 && name[1] != ' ' && name.find('\\') == name.npos;
}

void append_name_to_path(std::string& path, std::string_view name) {
  const std::string_view bare = between(name, 1, name.size() - 1);
  const auto is_letter = [](char c) { return base::lower(c) != base::upper(c) || c == '_'; };
  const auto fits = [&](char c) { return is_letter(c) || (c >= '0' && c <= '9'); };
  path += is_letter(bare[0]) && std::ranges::all_of(bare, fits) ? base::concat(".", bare)
                                                                : base::concat("[", name, "]");
}

Location locate_value(std::string_view text, size_t begin) {
  absl::InlinedVector<ChildPlace, 16> around;  // the child of each container that has the value
  absl::InlinedVector<bool, 16> is_array;
  base::LongLoop loop;
  for (size_t at = 0; at < begin; loop.step()) {
    const char c = text[at];
    at = c == '"' ? string_end(text, at) : at + 1;
    if (opens(c)) {
      around.push_back({.offset = at});
      is_array.push_back(c == '[');
    } else if (c == ',' && !around.empty()) {
      around.back() = {at, around.back().number + 1};
    } else if (closes(c) && !around.empty()) {
      around.pop_back();
      is_array.pop_back();
    }
  }
  Location location;
  for (size_t level = 0; level < around.size(); ++level) {
    const ChildPlace child = around[level];
    location.number = child.number;
    if (is_array[level]) {
      location.path += base::concat("[", child.number, "]");
      continue;
    }
    const std::string_view name = between(text, child.offset, string_end(text, child.offset));
    if (!is_portable_name(name)) return {};
    append_name_to_path(location.path, name);
  }
  location.begin = begin;
  return location;
}

Children& Locator::children_for(size_t level, size_t container, size_t offset) {
  if (level == levels_.size() || levels_[level].container() != container ||
      levels_[level].begin() > offset) {
    levels_.erase(levels_.begin() + static_cast<ptrdiff_t>(level), levels_.end());
    levels_.emplace_back(document_, container);
  }
  return levels_[level];
}

Location Locator::common_ancestor(size_t first, size_t last) {
  Location location = {.end = document_.text.size()};
  for (size_t level = 0; location.begin < first && level < kMaxDepth; ++level) {
    Children& child = children_for(level, location.begin, first);
    if (!child.find_offset(first) || child.begin() > first || child.end() <= last) break;
    location.number = child.count() - 1;
    if (document_.text[location.begin] == '[') {
      location.path += base::concat("[", location.number, "]");
    } else if (is_portable_name(child.name())) {
      append_name_to_path(location.path, child.name());
    } else {
      break;
    }
    location.begin = child.begin();
    location.end = child.end();
  }
  return location;
}

}  // namespace kvorum::json
