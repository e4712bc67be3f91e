// Sessions in the order in which they were added. Removing one takes constant time, however many
// there are.
#pragma once

#include <list>
#include <vector>

#include "absl/container/flat_hash_map.h"

namespace kvorum::server {

class Session;

class SessionList {
 public:
  [[nodiscard]] bool empty() const { return sessions_.empty(); }
  // A session that is already listed keeps its place.
  void add(Session& session) {
    const auto [place, added] = places_.try_emplace(&session);
    if (added) place->second = sessions_.insert(sessions_.end(), &session);
  }
  // False if it was not listed.
  bool remove(const Session& session) {
    const auto place = places_.find(&session);
    if (place == places_.end()) return false;
    sessions_.erase(place->second);
    places_.erase(place);
    return true;
  }
  [[nodiscard]] std::vector<Session*> copy() const { return {sessions_.begin(), sessions_.end()}; }
  [[nodiscard]] std::list<Session*> take_all() {
    places_.clear();
    std::list<Session*> all;
    all.swap(sessions_);
    return all;
  }

 private:
  std::list<Session*> sessions_;
  absl::flat_hash_map<const Session*, std::list<Session*>::iterator> places_;
};

}  // namespace kvorum::server
