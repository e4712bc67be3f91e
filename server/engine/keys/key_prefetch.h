// For commands with many keys: loads the next few from memory together, while the command works
// through them. Belongs to the loop.
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string_view>

#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class KeyPrefetch {
 public:
  // Every `stride`th of the arguments is a key, from the first on.
  KeyPrefetch(const storage::Keyspace& keyspace, int database,
              std::span<const std::string_view> arguments, size_t stride = 1)
      : keyspace_(keyspace), database_(database), arguments_(arguments), stride_(stride) {
    if (arguments.size() <= stride) next_ = arguments.size();  // one key gains nothing
  }

  // Call it before each key.
  void step() {
    if (ahead_ == 0 && next_ < arguments_.size()) load();
    if (ahead_ > 0) --ahead_;
  }

 private:
  void load() {
    std::array<std::string_view, storage::Keyspace::kMaxPrefetched> keys;
    for (; ahead_ < keys.size() && next_ < arguments_.size(); next_ += stride_) {
      keys[ahead_++] = arguments_[next_];
    }
    keyspace_.prefetch(database_, {keys.data(), ahead_});
  }

  const storage::Keyspace& keyspace_;
  const int database_;
  const std::span<const std::string_view> arguments_;
  const size_t stride_;
  size_t next_ = 0;   // the first argument that is not loaded
  size_t ahead_ = 0;  // keys that are loaded, and not reached yet
};

}  // namespace kvorum::server
