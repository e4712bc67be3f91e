#include "server/engine/replies/tracked_keys.h"

#include <algorithm>
#include <iterator>

#include "base/long_work.h"

namespace kvorum::server {

void TrackedKeys::add(std::string_view key, uint64_t client) {
  auto row = keys_.lower_bound(key);
  if (row == keys_.end() || row->first != key) {
    row = keys_.try_emplace(row, base::copy_of_long(key));
    name_bytes_ += key.size();
  }
  Clients& clients = row->second;
  if (std::binary_search(clients.begin(), clients.end(), client)) return;
  items_ -= clients.size();
  if (clients.size() == clients.capacity()) {
    clients.erase(std::remove_if(clients.begin(), clients.end(), gone_), clients.end());
  }
  clients.insert(std::upper_bound(clients.begin(), clients.end(), client), client);
  items_ += clients.size();
}

TrackedKeys::Clients TrackedKeys::take(std::string_view key) {
  const auto row = keys_.find(key);
  if (row == keys_.end()) return {};
  Clients clients = std::move(row->second);
  name_bytes_ -= key.size();
  keys_.erase(row);
  items_ -= clients.size();
  return clients;
}

std::string_view TrackedKeys::next_victim() {
  const auto next = keys_.upper_bound(last_victim_);
  last_victim_ = base::copy_of_long((next == keys_.end() ? keys_.begin() : next)->first);
  return last_victim_;
}

void TrackedKeys::clear() {
  for (base::LongLoop loop; !keys_.empty(); loop.step()) keys_.erase(std::prev(keys_.end()));
  items_ = name_bytes_ = 0;
}

}  // namespace kvorum::server
