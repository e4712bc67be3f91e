// The value of a hash, a set, a list or a sorted set: rows (row.h) that change one at a time. A
// change is bytes, the same in the log and in every node's memory, and so is what takes it back.
// docs/internals/wal-format.md, "Changes of collections", has them.
//
// Thread: as LargeValue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "storage/values/compound_value.h"
#include "storage/values/digest.h"
#include "storage/values/dropped_trees.h"
#include "storage/values/elements_by_name.h"
#include "storage/values/field_expiry.h"
#include "storage/values/tree.h"
#include "storage/values/value_type.h"

namespace kvorum::storage {

// Up to so many bytes, the rows lie in the entry of their key.
inline constexpr size_t kMaxInlineRows = 1008;

enum class CollectionChange : uint8_t {
  kPut = 1,   // rows, each in the place of the one with its name (hash, set, sorted set)
  kTake = 2,  // names, as rows without a tail (hash, set, sorted set)
  // Rank, number of rows that go there, rows that come (list). Counted in what there is: a rank
  // beyond the end is the end.
  kExchange = 3,
  // Of hashes, since version 5 (field_expiry.h).
  kExpire = 4,   // an expiry, and the names of the fields that get it
  kTakeDue = 5,  // DueFields, which go
  // Since version 16 (range_changes.h).
  kTakeRange = 6,   // rank, number of members that go (sorted set)
  kTakeEqual = 7,   // EqualElements, which go (list)
  kPutEqual = 255,  // takes that back, and is never logged
};

// Each of these begins a change; rows are appended behind it (append_row, row_tail).
void begin_put(std::string& change);
void begin_take(std::string& change);
void begin_exchange(uint64_t rank, uint64_t removed, std::string& change);

// Reads what begin_exchange() has written behind the kind, for a list of `size` rows.
struct ExchangedRange {
  uint64_t rank = 0;
  uint64_t removed = 0;
};
[[nodiscard]] ExchangedRange take_exchanged_range(std::string_view& change, uint64_t size);

[[nodiscard]] bool is_collection(ValueType type);
// What is behind the names of the type's rows.
[[nodiscard]] RowTail row_tail(ValueType type);
// False if the bytes are no change of such a value.
[[nodiscard]] bool is_change(ValueType type, std::string_view change);
// True if it adds and alters no row. REQUIRES: is_change() of a collection.
[[nodiscard]] bool only_takes(std::string_view change);
// False if the bytes are no value of the type, as a set and a snapshot have it.
[[nodiscard]] bool is_value(ValueType type, std::string_view bytes);
// False if the bytes are not one row or more of a collection.
[[nodiscard]] bool are_rows(ValueType type, std::string_view rows);

// The rows of a collection that lies in its entry. `seed`: the keyspace's. `count`: 0 if it is not
// known.
[[nodiscard]] Elements inline_elements(ValueType type, uint64_t seed, std::string_view rows,
                                       uint64_t count = 0);
class Collection final : public CompoundValue {
 public:
  using Reference = std::unique_ptr<Collection, Release>;

  // REQUIRES: are_rows(), or none. Those of a sorted set may be in any order.
  // `dropped`: where its trees go at the end; null: they are destroyed at once.
  using Dropped = std::shared_ptr<DroppedTrees>;
  static Reference create(ValueType type, uint64_t seed, std::string_view rows,
                          Dropped dropped = nullptr, bool outgrown = true);

  // The same, if a name may be there twice: then the last one counts.
  static Reference create_checked(ValueType type, uint64_t seed, std::string_view rows,
                                  Dropped dropped = nullptr, bool outgrown = true);

  // Until a hash has outgrown Redis's encoding for small ones (Entry::raw), its fields stay in the
  // order in which they were added: programs that were written for Redis count on that.
  void set_outgrown(bool outgrown) { rows_.keep_one_leaf(type_ == ValueType::kHash && !outgrown); }

  [[nodiscard]] LargeValue::Reference clone() const override;
  [[nodiscard]] LargeValue::Reference relocate(Relocation& relocation) override;
  uint64_t relocate_parts(uint64_t cursor, Relocation& relocation) override;
  [[nodiscard]] uint64_t hash() const override { return hash_; }
  [[nodiscard]] uint64_t size() const override { return rows_.size(); }
  [[nodiscard]] size_t memory_bytes() const override;
  [[nodiscard]] uint64_t encoded_bytes() const override { return row_bytes_; }
  void visit_encoded(absl::FunctionRef<void(std::string_view)> visit) const override;

  // In the order of the type: hashes and sets by hash, sorted sets by score, lists by place.
  [[nodiscard]] const Elements& elements() const { return rows_; }
  [[nodiscard]] ElementsByName by_name() const;
  // Of a hash: its fields that expire, for the functions of expiry_tree.
  [[nodiscard]] const Tree& expiring_fields() const { return index_; }
  [[nodiscard]] bool fields_expire() const {
    return type_ == ValueType::kHash && index_.memory_bytes() != 0;
  }
  // All rows in one run, if they are so few; else empty.
  [[nodiscard]] std::string_view only_run() const { return rows_.only_leaf(); }

  void change(std::string_view change, std::string* undo) override;
  [[nodiscard]] uint64_t count_trimmed(std::string_view change) const override;
  [[nodiscard]] uint64_t undo_bytes(std::string_view change) const override;
  void add_rows(std::string_view rows) override;

  // An undo of kTakeRange that copies no row. Before the change, share_rows() keeps them, without
  // the indexes: its result is good for put_range_back() only.
  [[nodiscard]] Reference share_rows() const;
  void put_range_back(const Collection& before, std::string_view change);

 private:
  Collection(ValueType type, uint64_t seed, Dropped dropped);
  Collection(const Collection& other);
  ~Collection() override;

  // Takes all rows at once. False: it is still empty, and they have to be added one by one.
  bool build(std::string_view rows, bool outgrown);
  void put(std::string_view row, std::string* undo);
  void take(std::string_view name, std::string* undo);
  void exchange(std::string_view change, std::string* undo);
  void expire(std::string_view change, std::string* undo);
  void take_due(std::string_view change, std::string* undo);
  void take_range(std::string_view change, std::string* undo);
  void take_equal(std::string_view change, std::string* undo);
  void put_equal(std::string_view change);
  [[nodiscard]] bool is_expiring_field(std::string_view row) const {
    return row_expires(row) && type_ == ValueType::kHash;
  }
  // `absent`: what by_name().find() has just returned for the row's name, if it was asked.
  void insert(std::string_view row, const Elements::Place* absent = nullptr);
  void erase(const Elements::Place& place);
  [[nodiscard]] RowsHash sum_from(uint64_t rank, uint64_t rows) const;
  // The hash of a list that ends before this rank.
  [[nodiscard]] uint64_t hash_before(uint64_t rank) const;
  // A sorted set has indexes while it has more than one leaf.
  [[nodiscard]] bool is_indexed() const { return index_.size() != 0 || locators_ != nullptr; }
  void index_names();
  void drop_needless_indexes();
  void update_locators(const Row& inserted);
  Tree& locators();

  const ValueType type_;
  const uint64_t seed_;
  Dropped dropped_;
  Tree rows_;
  // Of a sorted set: its short members by name. Of a hash: see expiring_fields().
  Tree index_;
  std::unique_ptr<Tree> locators_;  // of a sorted set's long members (long_names.h); never empty
  uint64_t hash_ = 0;
  uint64_t row_bytes_ = 0;
  RowsHash known_front_;  // of a list: the rows before the last change
};

}  // namespace kvorum::storage
