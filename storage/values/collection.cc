#include "storage/values/collection.h"

#include <algorithm>
#include <array>
#include <optional>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/disk/byte_order.h"
#include "storage/values/allocation_size.h"
#include "storage/values/digest.h"
#include "storage/values/list_hash.h"
#include "storage/values/range_changes.h"
#include "storage/values/relocation.h"
#include "storage/values/tree_builder.h"
#include "storage/values/type_methods.h"

namespace kvorum::storage {

namespace {

using Order = Elements::Order;
using Place = Elements::Place;

Order order_of(ValueType type) {
  if (type == ValueType::kList) return Order::kPlace;
  return type == ValueType::kSortedSet ? Order::kScore : Order::kHash;
}

uint64_t hash_row(std::string_view row, uint64_t seed) {
  if (row.size() > base::kStretchBytes) base::keep_alive();
  return XXH3_64bits_withSeed(row.data(), row.size(), seed);
}

// Calls visit(row's bytes) for each.
template <typename Visit>
void for_each_row(std::string_view rows, RowTail tail, Visit visit) {
  const char* at = rows.data();
  const char* const end = at + rows.size();
  base::LongLoop loop;
  for (Row row; at < end;) {
    const char* next = load_row(at, tail, row);
    visit(std::string_view(at, static_cast<size_t>(next - at)));
    loop.step_over(static_cast<size_t>(next - at));
    at = next;
  }
}

bool has_long_member(std::string_view rows) {
  base::LongLoop loop;
  Row row;
  for (const char* at = rows.begin(); at < rows.end(); loop.step()) {
    at = load_row(at, RowTail::kScore, row);
    if (long_names::is_long(row.name)) return true;
  }
  return false;
}

// Of a run of a list, as if it were one. Here and in hash_rows() the hash function is inlined: each
// change of a very short collection hashes all rows.
[[gnu::flatten]] RowsHash sum_of_run(std::string_view rows, uint64_t seed) {
  list_hash::Sum sum;
  for_each_row(rows, RowTail::kNothing,
               [&](std::string_view row) { sum.add(hash_row(row, seed)); });
  return {sum.hash(), sum.count()};
}

}  // namespace

// --- Changes.

void begin_put(std::string& change) { change += static_cast<char>(CollectionChange::kPut); }

void begin_take(std::string& change) { change += static_cast<char>(CollectionChange::kTake); }

void begin_exchange(uint64_t rank, uint64_t removed, std::string& change) {
  char head[1 + 2 * kMaxVarintBytes];
  head[0] = static_cast<char>(CollectionChange::kExchange);
  const char* end = store_varint(store_varint(head + 1, rank), removed);
  change.append(head, static_cast<size_t>(end - head));
}

ExchangedRange take_exchanged_range(std::string_view& change, uint64_t size) {
  ExchangedRange range;
  CHECK(take_varint(change, range.rank) && take_varint(change, range.removed));
  range.rank = std::min(range.rank, size);
  range.removed = std::min(range.removed, size - range.rank);
  return range;
}

bool is_collection(ValueType type) {
  return type >= ValueType::kHash && type <= ValueType::kSortedSet;
}

RowTail row_tail(ValueType type) {
  if (type == ValueType::kHash || !is_built_in(type)) return RowTail::kValue;
  return type == ValueType::kSortedSet ? RowTail::kScore : RowTail::kNothing;
}

bool is_change(ValueType type, std::string_view change) {
  if (!is_built_in(type)) return is_known(type) && methods_of(type).is_change(change);
  if (!is_collection(type) || change.empty()) return false;
  const auto kind = static_cast<CollectionChange>(change.front());
  change.remove_prefix(1);
  if (kind == CollectionChange::kTakeRange) {
    uint64_t number = 0;
    return type == ValueType::kSortedSet && take_varint(change, number) &&
           take_varint(change, number) && number != 0 && change.empty();
  }
  if (kind == CollectionChange::kTakeEqual) {
    EqualElements equal;
    return type == ValueType::kList && parse_equal_elements(change, equal);
  }
  if (kind == CollectionChange::kTakeDue) {
    DueFields due;
    if (type != ValueType::kHash || !parse_due_fields(change, due)) return false;
    if (!change.starts_with(kNamesOfDueFields)) {
      return change.empty() || change == std::string_view(&kAllFieldsAreDue, 1);
    }
    change.remove_prefix(1);
  } else if (kind == CollectionChange::kExpire) {
    ExpiryMs expiry_ms = 0;
    if (type != ValueType::kHash || !take_field_expiry(change, expiry_ms)) return false;
  } else if (kind == CollectionChange::kExchange) {
    uint64_t number = 0;
    if (type != ValueType::kList || !take_varint(change, number) || !take_varint(change, number)) {
      return false;
    }
  } else if (type == ValueType::kList ||
             (kind != CollectionChange::kPut && kind != CollectionChange::kTake)) {
    return false;
  }
  const RowTail tail = kind == CollectionChange::kPut ? row_tail(type) : RowTail::kNothing;
  Row row;
  for (base::LongLoop loop; !change.empty(); loop.step()) {
    if (!take_row(change, tail, row)) return false;
  }
  return true;
}

bool only_takes(std::string_view change) {
  const auto kind = static_cast<CollectionChange>(change.front());
  if (kind != CollectionChange::kExchange)
    return kind != CollectionChange::kPut && kind != CollectionChange::kExpire;
  change.remove_prefix(1);
  std::ignore = take_exchanged_range(change, 0);
  return change.empty();
}

bool is_value(ValueType type, std::string_view bytes) {
  if (!is_built_in(type)) return is_known(type) && methods_of(type).is_value(bytes);
  return type == ValueType::kString || are_rows(type, bytes);
}

bool are_rows(ValueType type, std::string_view rows) {
  if (!is_collection(type) || rows.empty()) return false;
  Row row;
  for (base::LongLoop loop; !rows.empty(); loop.step()) {
    if (!take_row(rows, row_tail(type), row)) return false;
  }
  return true;
}

Elements inline_elements(ValueType type, uint64_t seed, std::string_view rows, uint64_t count) {
  return {order_of(type), row_tail(type), seed, rows, count};
}

[[gnu::flatten]] RowsHash hash_rows(ValueType type, uint64_t seed, std::string_view rows) {
  if (type == ValueType::kList) return sum_of_run(rows, seed);
  RowsHash result;
  for_each_row(rows, row_tail(type), [&](std::string_view row) {
    result.hash += hash_row(row, seed);
    ++result.rows;
  });
  return result;
}

RowsHash joined(ValueType type, RowsHash front, RowsHash back) {
  const uint64_t rows = front.rows + back.rows;
  if (type != ValueType::kList) return {front.hash + back.hash, rows};
  return {list_hash::add(front.hash, list_hash::shift(back.hash, static_cast<int64_t>(front.rows))),
          rows};
}

// --- Collection.

Collection::Collection(ValueType type, uint64_t seed, Dropped dropped)
    : type_(type),
      seed_(seed),
      dropped_(std::move(dropped)),
      rows_(order_of(type), row_tail(type), seed),
      index_(type == ValueType::kHash ? expiry_tree::make()
                                      : Tree(Order::kHash, row_tail(type), seed)) {}

Collection::Collection(const Collection& other)
    : type_(other.type_),
      seed_(other.seed_),
      dropped_(other.dropped_),
      rows_(other.rows_),
      index_(other.index_),
      locators_(other.locators_ == nullptr ? nullptr : std::make_unique<Tree>(*other.locators_)),
      hash_(other.hash_),
      row_bytes_(other.row_bytes_) {}

Collection::~Collection() {
  if (dropped_ == nullptr) return;
  dropped_->add(std::move(rows_));
  dropped_->add(std::move(index_));
  if (locators_ != nullptr) dropped_->add(std::move(*locators_));
}

Collection::Reference Collection::create(ValueType type, uint64_t seed, std::string_view rows,
                                         Dropped dropped, bool outgrown) {
  Reference collection(new Collection(type, seed, std::move(dropped)));
  Collection& result = *collection;
  result.set_outgrown(outgrown);
  if (result.build(rows, outgrown)) return collection;
  for_each_row(rows, row_tail(type), [&result](std::string_view row) { result.insert(row); });
  if (type == ValueType::kList) result.hash_ = sum_of_run(rows, seed).hash;
  return collection;
}

Collection::Reference Collection::create_checked(ValueType type, uint64_t seed,
                                                 std::string_view rows, Dropped dropped,
                                                 bool outgrown) {
  if (type == ValueType::kList) return create(type, seed, rows, std::move(dropped));
  Reference collection(new Collection(type, seed, std::move(dropped)));
  Collection& result = *collection;
  result.set_outgrown(outgrown);
  if (!result.build(rows, outgrown)) result.add_rows(rows);
  return collection;
}

void Collection::add_rows(std::string_view rows) {
  if (type_ != ValueType::kList) {
    return for_each_row(rows, row_tail(type_), [this](std::string_view row) { put(row, nullptr); });
  }
  hash_ = joined(type_, {hash_, size()}, sum_of_run(rows, seed_)).hash;
  row_bytes_ += rows.size();
  CHECK(build_tree(rows, rows_));
}

bool Collection::build(std::string_view rows, bool outgrown) {
  // Few rows, and those of a small hash, keep their order.
  if (rows.size() <= 2 * Tree::kLeafBytes || (type_ == ValueType::kHash && !outgrown)) return false;
  if (type_ == ValueType::kSortedSet && has_long_member(rows)) return false;
  // The names come first: a sorted set with too many of them is declined before anything is built.
  Tree names(Order::kHash, row_tail(type_), seed_);
  if (type_ == ValueType::kSortedSet && !build_tree(rows, names)) return false;
  if (!build_tree(rows, rows_)) return false;
  if (type_ == ValueType::kSortedSet && rows_.only_leaf().empty()) index_ = std::move(names);
  row_bytes_ = rows.size();
  hash_ = hash_rows(type_, seed_, rows).hash;
  if (type_ != ValueType::kHash) return true;
  for_each_row(rows, RowTail::kValue, [this](std::string_view row) {
    if (row_expires(row)) expiry_tree::add(index_, row);
  });
  return true;
}

LargeValue::Reference Collection::clone() const {
  return LargeValue::Reference(new Collection(*this));
}

LargeValue::Reference Collection::relocate(Relocation& relocation) {
  const bool moves = relocation.wants(this, sizeof(*this)) ||
                     (locators_ != nullptr && relocation.wants(locators_.get(), sizeof(Tree)));
  if (!moves) return nullptr;
  LargeValue::Reference moved = clone();
  dropped_ = nullptr;  // the clone shares the trees, so do not queue them for freeing
  return moved;
}

uint64_t Collection::relocate_parts(uint64_t cursor, Relocation& relocation) {
  return Tree::relocate(std::array{&rows_, &index_, locators_.get()}, cursor, relocation);
}

size_t Collection::memory_bytes() const {
  return allocation_bytes(sizeof(Collection)) + rows_.memory_bytes() + index_.memory_bytes() +
         (locators_ == nullptr ? 0 : sizeof(Tree) + locators_->memory_bytes());
}

void Collection::visit_encoded(absl::FunctionRef<void(std::string_view)> visit) const {
  rows_.visit_leaves(visit);
}

ElementsByName Collection::by_name() const {
  if (type_ != ValueType::kSortedSet) return rows_;
  if (is_indexed()) return {index_, locators_.get(), rows_};
  return Elements(Order::kHash, row_tail(type_), seed_, rows_.only_leaf());
}

void Collection::insert(std::string_view row, const Place* absent) {
  row_bytes_ += row.size();
  if (type_ == ValueType::kList) return rows_.insert(rows_.end(), row);
  hash_ += hash_row(row, seed_);
  if (is_expiring_field(row)) expiry_tree::add(index_, row);
  if (type_ == ValueType::kSortedSet) {
    rows_.insert(row);
    if (!is_indexed()) return index_names();
    Row member;
    load_row(row.data(), RowTail::kScore, member);
    update_locators(member);
    if (long_names::is_long(member.name)) return;
  }
  Tree& names = type_ == ValueType::kSortedSet ? index_ : rows_;
  absent != nullptr ? names.insert(*absent, row) : names.insert(row);
}

void Collection::index_names() {
  if (!rows_.only_leaf().empty()) return;
  std::optional<Row> previous;
  for (Place place = rows_.begin(); !place.at_end(); place.next()) {
    const Row member = place.row();
    if (long_names::is_long(member.name)) {
      long_names::add(locators(), member, previous ? &*previous : nullptr);
    } else {
      index_.insert(place.bytes());
    }
    previous = member;
  }
}

void Collection::drop_needless_indexes() {
  const bool one_leaf = !rows_.only_leaf().empty();
  if (one_leaf) index_ = Tree(Order::kHash, row_tail(type_), seed_);
  if (locators_ != nullptr && (one_leaf || locators_->size() == 0)) locators_ = nullptr;
}

void Collection::update_locators(const Row& inserted) {
  if (locators_ == nullptr && !long_names::is_long(inserted.name)) return;
  long_names::note_insertion(locators(), rows_, inserted);
}

Tree& Collection::locators() {
  if (locators_ == nullptr) locators_ = std::make_unique<Tree>(long_names::make(seed_));
  return *locators_;
}

// REQUIRES: the place is one of by_name().
void Collection::erase(const Place& place) {
  const std::string_view row = place.bytes();
  if (is_expiring_field(row)) expiry_tree::remove(index_, row);
  hash_ -= hash_row(row, seed_);
  row_bytes_ -= row.size();
  if (type_ != ValueType::kSortedSet) return rows_.erase(place);
  const Row old = place.row();
  if (is_indexed() && long_names::is_long(old.name)) {
    long_names::remove(*locators_, old);
    rows_.erase(place);
  } else {
    rows_.erase(rows_.lower_bound(old.score, old.name));
    if (!is_indexed()) return index_names();  // even a leaf that shrinks may be divided
    index_.erase(place);
  }
  drop_needless_indexes();
}

void Collection::put(std::string_view row, std::string* undo) {
  Row wanted;
  load_row(row.data(), row_tail(type_), wanted);
  const Place place = by_name().find(wanted.name);
  if (place.at_end()) {
    if (undo != nullptr) add_take_step(CollectionChange::kTake, wanted, row, *undo);
    return insert(row, &place);
  }
  const std::string_view old = place.bytes();
  if (undo != nullptr) add_step(CollectionChange::kPut, old, *undo);
  if (type_ == ValueType::kSortedSet && (!is_indexed() || long_names::is_long(wanted.name))) {
    erase(place);
    return insert(row);
  }
  hash_ += hash_row(row, seed_) - hash_row(old, seed_);
  row_bytes_ += row.size() - old.size();
  if (type_ == ValueType::kSortedSet) {
    // By name, the member stays where it is.
    const Row before = place.row();
    rows_.erase(rows_.lower_bound(before.score, before.name));
    rows_.insert(row);
    index_.replace(place, row);
    update_locators(wanted);
    return drop_needless_indexes();
  }
  if (is_expiring_field(old)) expiry_tree::remove(index_, old);
  if (is_expiring_field(row)) expiry_tree::add(index_, row);
  rows_.replace(place, row);
}

void Collection::take(std::string_view name, std::string* undo) {
  const Place place = by_name().find(name);
  if (place.at_end()) return;
  if (undo != nullptr) add_step(CollectionChange::kPut, place.bytes(), *undo);
  erase(place);
}

uint64_t Collection::count_trimmed(std::string_view change) const {
  if (static_cast<CollectionChange>(change.front()) != CollectionChange::kExchange) return 0;
  change.remove_prefix(1);
  return take_exchanged_range(change, rows_.size()).removed;
}

uint64_t Collection::undo_bytes(std::string_view change) const {
  const auto kind = static_cast<CollectionChange>(change.front());
  if (kind != CollectionChange::kPut && kind != CollectionChange::kTake) return 0;
  const RowTail tail = kind == CollectionChange::kPut ? row_tail(type_) : RowTail::kNothing;
  uint64_t bytes = 0;
  for_each_row(change.substr(1), tail, [&](std::string_view named) {
    Row row;
    load_row(named.data(), tail, row);
    const Place place = by_name().find(row.name);
    bytes += kStepOverhead + (place.at_end() ? 1 + row.name.size() : place.bytes().size());
  });
  return bytes;
}

void Collection::change(std::string_view change, std::string* undo) {
  CHECK(!shared());
  const auto kind = static_cast<CollectionChange>(change.front());
  change.remove_prefix(1);
  switch (kind) {
    case CollectionChange::kPut:
      return for_each_row(change, row_tail(type_), [&](std::string_view row) { put(row, undo); });
    case CollectionChange::kTake:
      return for_each_row(change, RowTail::kNothing, [&](std::string_view bytes) {
        Row row;
        load_row(bytes.data(), RowTail::kNothing, row);
        take(row.name, undo);
      });
    case CollectionChange::kExchange:
      return exchange(change, undo);
    case CollectionChange::kExpire:
      return expire(change, undo);
    case CollectionChange::kTakeDue:
      return take_due(change, undo);
    case CollectionChange::kTakeRange:
      return take_range(change, undo);
    case CollectionChange::kTakeEqual:
      return take_equal(change, undo);
    case CollectionChange::kPutEqual:
      return put_equal(change);
  }
  CHECK(false) << "change of a collection: " << static_cast<int>(kind);
}

// --- Fields that expire.

void Collection::expire(std::string_view change, std::string* undo) {
  ExpiryMs expiry_ms = 0;
  CHECK(take_field_expiry(change, expiry_ms));
  base::LongLoop loop;
  for_each_row(change, RowTail::kNothing, [&](std::string_view name) {
    Row field;
    load_row(name.data(), RowTail::kNothing, field);
    const Place place = rows_.find(field.name);
    if (place.at_end()) return;
    field = place.row();
    if (undo != nullptr) {
      const size_t step = undo->size();
      begin_expire(field.expiry_ms, *undo);
      base::append_long(*undo, name);
      end_step(step, *undo);
    }
    loop.step_over(field.value.size());
    field.expiry_ms = expiry_ms;
    std::string row;
    append_row(field, RowTail::kValue, row);
    put(row, nullptr);
  });
}

void Collection::take_due(std::string_view change, std::string* undo) {
  DueFields due;
  CHECK(parse_due_fields(change, due));
  base::LongLoop loop;
  for (uint64_t left = expiry_tree::count_due(index_, due); left > 0; --left) {
    const uint64_t bytes = row_bytes_;
    take(expiry_tree::first_to_expire(index_).name, undo);
    loop.step_over(bytes - row_bytes_);
  }
}

// --- Lists.

RowsHash Collection::sum_from(uint64_t rank, uint64_t rows) const {
  list_hash::Sum sum;
  base::LongLoop loop;
  for (Place place = rows_.at_rank(rank); sum.count() < rows; place.next()) {
    const std::string_view row = place.bytes();
    sum.add(hash_row(row, seed_));
    loop.step_over(row.size());
  }
  return {sum.hash(), sum.count()};
}

// Counts the rows between `rank` and the nearest place where the answer is known: either end, or
// where the last change was. So changes that go along the list, as those of LREM do, read it once.
uint64_t Collection::hash_before(uint64_t rank) const {
  const auto distance = [rank](const RowsHash& front) {
    return std::max(rank, front.rows) - std::min(rank, front.rows);
  };
  RowsHash known;
  for (const RowsHash& other : {known_front_, RowsHash{hash_, rows_.size()}}) {
    if (distance(other) < distance(known)) known = other;
  }
  if (known.rows == rank) return known.hash;
  const uint64_t first = std::min(rank, known.rows);
  const uint64_t between =
      list_hash::shift(sum_from(first, distance(known)).hash, static_cast<int64_t>(first));
  return rank > known.rows ? list_hash::add(known.hash, between)
                           : list_hash::subtract(known.hash, between);
}

// The hash has three parts: the rows before `rank`, those that are exchanged, and those behind. The
// first and the last only have to be told apart if those behind move.
void Collection::exchange(std::string_view change, std::string* undo) {
  using list_hash::add;
  using list_hash::shift;
  using list_hash::subtract;
  const auto [rank, removed] = take_exchanged_range(change, rows_.size());
  const RowsHash added = change.empty() ? RowsHash() : sum_of_run(change, seed_);
  const int64_t moved = static_cast<int64_t>(added.rows) - static_cast<int64_t>(removed);
  const bool rest_moves = moved != 0 && rank + removed < rows_.size();
  if (rest_moves) known_front_ = {hash_before(rank), rank};
  if (known_front_.rows > rank) known_front_ = {};

  const size_t step = undo == nullptr ? 0 : undo->size();
  if (undo != nullptr) begin_exchange(rank, added.rows, *undo);
  auto next = static_cast<int64_t>(rank);
  rows_.erase(rank, removed, [&](std::string_view run) {
    const RowsHash gone = sum_of_run(run, seed_);
    hash_ = subtract(hash_, shift(gone.hash, next));
    next += static_cast<int64_t>(gone.rows);
    row_bytes_ -= run.size();
    if (undo != nullptr) base::append_long(*undo, run);
  });
  if (undo != nullptr) end_step(step, *undo);
  if (rest_moves) hash_ = add(known_front_.hash, shift(subtract(hash_, known_front_.hash), moved));

  hash_ = add(hash_, shift(added.hash, static_cast<int64_t>(rank)));
  row_bytes_ += change.size();
  uint64_t at = rank;
  for_each_row(change, RowTail::kNothing,
               [&](std::string_view row) { rows_.insert(rows_.at_rank(at++), row); });
}

}  // namespace kvorum::storage
