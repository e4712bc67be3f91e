// How to take back what one record did: it owns what the record moved aside (old entries, old
// tables, overwritten bytes) and never a copy of what still lives. Movable; dropping it frees
// what it holds. Must be undone in reverse order of apply.
// Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/entry_pool.h"
#include "storage/values/large_string.h"
#include "storage/values/placement.h"

namespace kvorum::storage {

class Table;

class Inverse {
 public:
  Inverse() = default;
  Inverse(Inverse&& other) noexcept;
  Inverse& operator=(Inverse&& other) noexcept;
  ~Inverse() = default;

  [[nodiscard]] bool empty() const { return steps_.empty() && marks_ == 0; }
  // Memory that only this keeps alive, flushed tables not included: for the limit on uncommitted
  // bytes.
  [[nodiscard]] size_t memory_bytes() const { return memory_bytes_; }

 private:
  friend class Keyspace;

  enum class StepKind : uint8_t {
    kInsert,   // entry was put where there was none
    kReplace,  // entry was put in the place of old_entry
    kRemove,   // old_entry was taken out; entry has its large value now, or is null
    kSplice,   // entry's large string was changed in place
    kEdit,     // the same by Replacements; splice.bytes is for LargeString::undo_replace()
    kChange,   // entry's large collection was changed in place
    kSwap,     // database changed places with the one whose number is in `prefix`
    kFlush,    // database had another table
  };
  // Kept apart, so that steps without it stay small.
  struct Aside {
    Stamp stamp;
    bool raw = false;
    LargeString::Undo splice;
    std::string change;          // CompoundValue::undo()
    LargeValue::Reference rows;  // if set, `change` is a kTakeRange of these
    std::shared_ptr<Table> table;
  };
  struct Step {
    Step(StepKind kind, uint16_t database, HashPrefix prefix, EntryPtr old_entry, Entry* entry)
        : kind(kind),
          old_class(old_entry == nullptr || old_entry->is_large()
                        ? 0
                        : EntryPool::class_of(old_entry->allocated_bytes())),
          database(database),
          prefix(prefix),
          old_entry(std::move(old_entry)),
          entry(entry) {}

    StepKind kind;
    // Noted while old_entry is in the processor's cache, so that the commit need not read it.
    EntryPool::SizeClass old_class;
    uint16_t database;
    HashPrefix prefix;
    // Without its large value if `entry` has taken that over; undo gives it back.
    EntryPtr old_entry;
    Entry* entry;
    std::unique_ptr<Aside> aside;  // of kSplice, kEdit, kChange and kFlush
  };

  void add_replacement(int database, HashPrefix prefix, EntryPtr old_entry, Entry* entry) {
    const StepKind kind = old_entry == nullptr ? StepKind::kInsert : StepKind::kReplace;
    if (old_entry != nullptr) memory_bytes_ += old_entry->memory_bytes();
    add(kind, database, prefix, std::move(old_entry), entry);
  }
  void add_removal(int database, HashPrefix prefix, EntryPtr old_entry, Entry* large_holder) {
    memory_bytes_ += old_entry->memory_bytes();
    add(StepKind::kRemove, database, prefix, std::move(old_entry), large_holder);
  }
  void add_splice(StepKind kind, int database, HashPrefix prefix, Entry* entry,
                  std::unique_ptr<Aside> aside) {
    memory_bytes_ += sizeof(Aside) + aside->splice.bytes.size();
    add(kind, database, prefix, nullptr, entry).aside = std::move(aside);
  }
  void add_change(int database, HashPrefix prefix, Entry* entry, std::unique_ptr<Aside> aside) {
    memory_bytes_ += sizeof(Aside) + aside->change.size();
    add(StepKind::kChange, database, prefix, nullptr, entry).aside = std::move(aside);
  }
  void add_swap(int database, int other_database) {
    add(StepKind::kSwap, database, static_cast<HashPrefix>(other_database), nullptr, nullptr);
  }
  void add_flush(int database, std::shared_ptr<Table> table) {
    memory_bytes_ += sizeof(Aside);
    Step& step = add(StepKind::kFlush, database, 0, nullptr, nullptr);
    step.aside = std::make_unique<Aside>();
    step.aside->table = std::move(table);
  }
  Step& add(StepKind kind, int database, HashPrefix prefix, EntryPtr old_entry, Entry* entry) {
    memory_bytes_ += sizeof(Step);
    return steps_.emplace_back(kind, static_cast<uint16_t>(database), prefix, std::move(old_entry),
                               entry);
  }

  absl::InlinedVector<Step, 1> steps_;
  size_t memory_bytes_ = 0;
  uint32_t marks_ = 0;  // that the record added to the tombstones
};

}  // namespace kvorum::storage
