// Makes the effects that rebuild the keys of some slots elsewhere, while these go on changing. It
// walks the table once. A change of a key that the walk has passed is repeated, and any other one
// is left to the walk. Large values are shared, not copied. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "storage/keyspace/keyspace.h"
#include "storage/shards/slot_set.h"

namespace kvorum::storage {

// Tells whether database 0 was flushed since this was made.
class FlushWatch {
 public:
  explicit FlushWatch(const Keyspace& keyspace) : keyspace_(keyspace), table_(keyspace.table(0)) {}
  [[nodiscard]] bool flushed() const { return table_.lock() != keyspace_.table(0); }

 private:
  const Keyspace& keyspace_;
  const std::weak_ptr<const Table> table_;
};

// The copy is void after a flush, or if a record is undone.
class SlotCopy {
 public:
  // Chooses the strings of the system database that go with the slots.
  using GoesAlong = std::function<bool(const Entry&)>;

  SlotCopy(const Keyspace& keyspace, const SlotSet& slots, GoesAlong goes_along, size_t part_bytes);

  // Call it for each record, when the keyspace has all of it and nothing of the next.
  void follow(std::string_view effects);
  // Does a bounded piece of work, and returns about `part_bytes` of effects, or none.
  [[nodiscard]] std::string next_part();

  // Only changes are left.
  [[nodiscard]] bool walked() const { return stage_ == Stage::kChanges; }
  // From 0 to 1.
  [[nodiscard]] double walked_fraction() const {
    return stage_ == Stage::kKeys ? static_cast<double>(cursor_) / 0x1p32 : 1;
  }
  // The parts so far rebuild the keys as they are now.
  [[nodiscard]] bool complete() const { return walked() && queue_.empty(); }
  // What waits for next_part(), without what the walk has not reached.
  [[nodiscard]] uint64_t waiting_bytes() const { return waiting_bytes_; }
  // The part of that which changes have added.
  [[nodiscard]] uint64_t backlog_bytes() const { return waiting_bytes_ - walked_bytes_; }
  // Of any one value or change so far.
  [[nodiscard]] uint64_t longest_bytes() const { return longest_bytes_; }

 private:
  enum class Stage : uint8_t { kKeys, kSystemKeys, kChanges };
  struct Item {
    std::string effects = {};
    // For a long value, in place of `effects`: appends its next piece. False: that was the last.
    std::function<bool(std::string&)> append_piece = {};
    uint64_t counted_bytes = 0;  // in waiting_bytes_
  };

  [[nodiscard]] bool has_passed(std::string_view key) const;
  void walk();
  void add_entry(int database, const Entry& entry);
  void add_effect(const Effect& effect);
  void count(uint64_t bytes);

  const Keyspace& keyspace_;
  const SlotSet slots_;
  const GoesAlong goes_along_;
  const size_t part_bytes_;
  Stage stage_ = Stage::kKeys;
  uint64_t cursor_ = 0;
  std::deque<Item> queue_;
  uint64_t waiting_bytes_ = 0, longest_bytes_ = 0;
  // At the front of the queue, up to the last key that the walk has added.
  uint64_t walked_bytes_ = 0;
};

}  // namespace kvorum::storage
