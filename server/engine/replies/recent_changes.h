// When keys have last changed, in a fixed amount of memory. A follower learns only with the reply
// which keys a forwarded script has read, and has to know whether they have changed meanwhile. Keys
// share slots, so a key may seem to have changed later than it has, but never earlier. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "storage/disk/crc32c.h"

namespace kvorum::server {

class RecentChanges {
 public:
  // `number` increases from change to change. `author`: a session's id, or 0.
  void note(std::string_view key, uint64_t number, uint64_t author) {
    Slot& slot = slots_[index_of(key)];
    if (slot.author != author) slot.by_another = slot.newest;
    slot.newest = number;
    slot.author = author;
  }

  // The number of the newest change, not counting those of the session `ignored`, unless that is 0.
  [[nodiscard]] uint64_t newest(std::string_view key, uint64_t ignored) const {
    const Slot& slot = slots_[index_of(key)];
    return ignored != 0 && slot.author == ignored ? slot.by_another : slot.newest;
  }

 private:
  struct Slot {
    uint64_t newest = 0;
    uint64_t author = 0;      // of that change
    uint64_t by_another = 0;  // the newest change of any other author
  };

  static constexpr size_t kSlots = 16384;
  static constexpr size_t kHashedBytes = 1024;  // a key may have 512 MiB

  static size_t index_of(std::string_view key) {
    return storage::crc32c(key.substr(0, kHashedBytes)) % kSlots;
  }

  std::vector<Slot> slots_ = std::vector<Slot>(kSlots);
};

}  // namespace kvorum::server
