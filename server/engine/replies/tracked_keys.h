// Which clients may have cached which keys. As in Redis, a key is its name, in any database.
// Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/inlined_vector.h"

namespace kvorum::server {

class TrackedKeys {
 public:
  using Clients = absl::InlinedVector<uint64_t, 2>;  // session ids, ascending

  // Clients that have left are not searched for, so take() may still return them. `gone` tells
  // which of them can be dropped when a key needs room for another one.
  explicit TrackedKeys(std::function<bool(uint64_t)> gone) : gone_(std::move(gone)) {}

  void add(std::string_view key, uint64_t client);
  // Forgets the key, and returns who has read it.
  Clients take(std::string_view key);
  // The key to give up when there are too many; all take turns. Valid until the next call.
  // REQUIRES: keys() > 0.
  std::string_view next_victim();
  void clear();

  size_t keys() const { return keys_.size(); }
  size_t name_bytes() const { return name_bytes_; }
  size_t items() const { return items_; }  // pairs of key and client

 private:
  const std::function<bool(uint64_t)> gone_;
  // A tree: to grow a hash table of a million keys would stop the loop.
  absl::btree_map<std::string, Clients, std::less<>> keys_;
  size_t items_ = 0, name_bytes_ = 0;
  std::string last_victim_;
};

}  // namespace kvorum::server
