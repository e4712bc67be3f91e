// Expired keys that were hidden from clients while the disk was too full for the records that
// delete them. They are deleted first when there is room, and stay here until that is committed: a
// disk that fills again undoes it, and after a restart the clock may say that they are not due. At
// most a copy of each such key's name. The same goes for hashes of which fields were hidden.
// Belongs to the loop.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffers.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class ToldExpired {
 public:
  struct Key {
    int database;
    std::string name;
  };

  void add(int database, std::string_view name) { keys_.push_back({database, std::string(name)}); }
  // The fields of this hash that are due at `until_ms` were hidden. `digest`: of its entry. So this
  // ends with the change that removes them, and counts again if that is undone.
  void add_fields(int database, std::string_view name, uint64_t digest, int64_t until_ms) {
    Fields& hidden = fields_[digest];
    hidden.until_ms = until_ms;
    if (hidden.databases.insert(database).second) add(database, name);
  }
  bool any_fields() const { return !fields_.empty(); }
  int64_t fields_until(uint64_t digest) const {  // 0: none were hidden
    const auto found = fields_.find(digest);
    return found == fields_.end() ? 0 : found->second.until_ms;
  }
  // The next one to be deleted, unless it has been, or has a new value; null: none is left.
  // `record`: the one that deletes it. Valid until the next call.
  const Key* next(storage::Lsn record) {
    if (next_ == keys_.size()) return nullptr;
    deleted_by_ = record;
    return &keys_[next_++];
  }
  // Records were undone: next() begins anew.
  void undone() { next_ = 0; }
  void committed(storage::Lsn commit) {
    if (keys_.empty() || next_ < keys_.size() || commit < deleted_by_) return;
    base::clear_and_free(keys_);
    fields_.clear();
    next_ = 0;
  }

 private:
  struct Fields {
    int64_t until_ms = 0;
    std::set<int> databases;  // a copy in another one may have the same digest
  };

  std::vector<Key> keys_;
  std::map<uint64_t, Fields> fields_;
  size_t next_ = 0;
  storage::Lsn deleted_by_{0};  // newest record that next() was told
};

}  // namespace kvorum::server
