// The keys that one session watches. Transactions has the index of all, and changes both.
#pragma once

#include <string>
#include <utility>
#include <vector>

namespace kvorum::server {

class Watches {
 public:
  using Key = std::pair<int, std::string>;  // database, key

  const std::vector<Key>& keys() const { return keys_; }
  bool touched() const { return touched_; }  // one has changed: EXEC answers nil

 private:
  friend class Transactions;

  std::vector<Key> keys_;
  bool touched_ = false;
};

}  // namespace kvorum::server
