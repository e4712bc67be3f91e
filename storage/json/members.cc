#include "storage/json/members.h"

#include "storage/json/scanner.h"

namespace kvorum::json {

Members::Members(std::string_view object) {
  // Growing a table of millions of names would delay heartbeats.
  const size_t count = count_children(object);
  members_.reserve(count);
  places_.reserve(count);
  for (Children children(object); children.next();) {
    const std::string_view name = children.name();
    const auto [place, added] =
        places_.try_emplace(absl::string_view(name.data(), name.size()), members_.size());
    if (added) members_.push_back({name, {}});
    members_[place->second].value = children.value();
  }
}

Members::Member* Members::find(std::string_view name) {
  const auto place = places_.find(absl::string_view(name.data(), name.size()));
  return place == places_.end() ? nullptr : &members_[place->second];
}

}  // namespace kvorum::json
