#include "storage/json/location.h"

#include <vector>

#include "base/text.h"
#include "storage/json/limits.h"
#include "storage/json/scanner.h"

namespace kvorum::json {
namespace {

// An array or object that a scan has entered, and the child that it has reached.
struct OpenContainer {
  bool is_object;
  size_t child;  // where it begins, with its name
  size_t index = 0;
};

void scan_containers(std::string_view text, size_t at, std::vector<OpenContainer>& open) {
  for (base::LongLoop loop; at < text.size() && open.size() <= kMaxDepth; loop.step()) {
    const char c = text[at];
    at = c == '"' ? string_end(text, at) : at + 1;
    if (opens(c)) open.push_back({c == '{', at});
    if (open.empty()) return;
    if (closes(c)) open.pop_back();
    if (c == ',') {
      open.back().child = at;
      ++open.back().index;
    }
  }
}

}  // namespace

bool is_portable_name(std::string_view name) {
  return name.size() > 2 && name.find('\\') == name.npos;
}

void append_name_to_path(std::string& path, std::string_view name) {
  const std::string_view bare = between(name, 1, name.size() - 1);
  const auto is_letter = [](char c) { return base::lower(c) != base::upper(c) || c == '_'; };
  const auto fits = [&](char c) { return is_letter(c) || (c >= '0' && c <= '9'); };
  path += is_letter(bare[0]) && std::ranges::all_of(bare, fits) ? base::concat(".", bare)
                                                                : base::concat("[", name, "]");
}

Location common_ancestor(std::string_view document, size_t first, size_t last) {
  std::vector<OpenContainer> around_first;
  scan_containers(document.substr(0, first), 0, around_first);
  std::vector<OpenContainer> around_last = around_first;
  scan_containers(document.substr(0, last), first, around_last);

  Location location;
  for (size_t i = 0; i < std::min(around_first.size(), around_last.size()); ++i) {
    const OpenContainer& container = around_first[i];
    if (container.child != around_last[i].child) break;
    if (container.is_object) {
      const size_t colon = string_end(document, container.child);
      const std::string_view name = between(document, container.child, colon);
      if (!is_portable_name(name)) break;
      append_name_to_path(location.path, name);
      location.begin = colon + 1;
    } else {
      location.path += base::concat("[", container.index, "]");
      location.begin = container.child;
    }
  }
  return location;
}

}  // namespace kvorum::json
