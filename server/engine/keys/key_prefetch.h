// Loads several keys from memory together, before they are looked up. Belongs to the loop.
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string_view>

#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

// Gathers the keys that the next commands will use.
class KeyBatch {
 public:
  // False: it is full, or has keys of another database.
  [[nodiscard]] bool accepts(int database) const {
    return count_ == 0 || (count_ < keys_.size() && database == database_);
  }
  // Write keys to room(), then call added(). REQUIRES: accepts(database).
  std::span<std::string_view> room() { return std::span(keys_).subspan(count_); }
  void added(int database, size_t count) {
    database_ = database;
    count_ += count;
  }
  // Leaves out a key that it does not accept.
  void add(int database, std::string_view key) {
    if (!accepts(database)) return;
    room().front() = key;
    added(database, 1);
  }
  [[nodiscard]] int database() const { return database_; }
  [[nodiscard]] std::span<const std::string_view> keys() const { return {keys_.data(), count_}; }
  void prefetch(const storage::Keyspace& keyspace) const { keyspace.prefetch(database_, keys()); }

 private:
  std::array<std::string_view, storage::Keyspace::kMaxPrefetched> keys_;
  size_t count_ = 0;
  int database_ = 0;
};

// For a command with many keys: stays ahead while the command works through them.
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
