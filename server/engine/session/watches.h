// The keys that one session watches. Transactions keeps them in step with its index of all watches.
#pragma once

#include <string>
#include <utility>
#include <vector>

namespace kvorum::server {

class Watches {
 public:
  using Key = std::pair<int, std::string>;  // database, key

  const std::vector<Key>& keys() const { return keys_; }
  bool touched() const { return touched_; }  // a watched key has changed: EXEC answers nil

 private:
  friend class Transactions;

  std::vector<Key> keys_;
  bool touched_ = false;
};

}  // namespace kvorum::server
