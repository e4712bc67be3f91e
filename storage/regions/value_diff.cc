#include "storage/regions/value_diff.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "storage/keyspace/entry_access.h"
#include "storage/regions/change_values.h"
#include "storage/regions/list_diff.h"
#include "storage/regions/whole_value.h"
#include "storage/values/string_differences.h"

namespace kvorum::storage {

namespace {

// Up to this size a value may be written, or compared, as a whole.
constexpr uint64_t kMaxWholeValueBytes = 1 << 20;
constexpr uint64_t kSmallValueBytes = 4096;
// Differences that take more than this are no short way.
constexpr uint64_t kMaxDifferenceBytes = 16 << 20;
constexpr size_t kDifferenceEffectBytes = 8;  // besides key and value

// REQUIRES: it is a collection, or large.
RowsHash hash_of_value(const Entry& entry, uint64_t hash_seed) {
  if (!EntryAccess::is_large(entry)) return EntryAccess::hash_inline_rows(entry, hash_seed);
  return {EntryAccess::large(entry)->hash(), EntryAccess::large(entry)->size()};
}

bool same_contents(const Entry& a, const Entry& b, uint64_t hash_seed) {
  if (a.type() != b.type() || a.value_bytes() != b.value_bytes()) return false;
  if (a.type() == ValueType::kString && !EntryAccess::is_large(a)) return a.string() == b.string();
  const RowsHash of_a = hash_of_value(a, hash_seed), of_b = hash_of_value(b, hash_seed);
  return of_a.hash == of_b.hash && of_a.rows == of_b.rows;
}

// A counter that has changed should be announced as one.
CollectionEvent event_of_string_difference(std::span<const SharedChange> changes) {
  if (changes.empty()) return CollectionEvent::kStringSet;
  const Effect& last = changes.back().effect;
  const bool changes_part = last.kind == EffectKind::kSet && last.type == ValueType::kString &&
                            last.event >= CollectionEvent::kStringIncrement;
  return changes_part ? last.event : CollectionEvent::kStringSet;
}

CollectionEvent event_of_taking(ValueType type) {
  if (type == ValueType::kHash) return CollectionEvent::kHashDelete;
  return type == ValueType::kSet ? CollectionEvent::kSetRemove : CollectionEvent::kSortedSetRemove;
}

CollectionEvent event_of_hunk(const ListHunk& hunk, uint64_t size) {
  const uint64_t behind = size - hunk.rank - hunk.removed;
  if (hunk.added != 0) {
    return hunk.rank < behind ? CollectionEvent::kListPushLeft : CollectionEvent::kListPushRight;
  }
  if (hunk.rank == 0) return CollectionEvent::kListPopLeft;
  return behind == 0 ? CollectionEvent::kListPopRight : CollectionEvent::kListRemove;
}

// The effects that change the contents of `from` in place. REQUIRES: `to` has the same type.
class ValueDifference {
 public:
  ValueDifference(const Entry& from, const Entry& to, std::span<const SharedChange> changes,
                  EffectTarget target, uint64_t hash_seed)
      : from_(from), to_(to), changes_(changes), target_(target), hash_seed_(hash_seed) {}

  // False: there are none that are shorter than the value.
  [[nodiscard]] bool find() {
    if (to_.type() == ValueType::kString) return to_.value_bytes() > kSmallValueBytes && splices();
    if (to_.type() == ValueType::kList) return exchanges() && verified();
    if (!both_within(kSmallValueBytes) && named_elements() && verified()) return true;
    return both_within(kMaxWholeValueBytes) && all_elements() && verified();
  }

  // Does not use `from`.
  void apply_to(absl::FunctionRef<void(const Effect&)> apply) const {
    const bool string = to_.type() == ValueType::kString;
    base::LongLoop loop;
    for (const Step& step : steps_) {
      apply({.kind = string ? EffectKind::kSplice : EffectKind::kChange,
             .database = target_.database,
             .type = to_.type(),
             .raw = to_.raw(),
             .event = step.event,
             .key = target_.key,
             .value = step.bytes,
             .offset = step.offset,
             .length = string ? to_.value_bytes() : 0});
      loop.step(1 + step.bytes.size() / 16);
    }
  }

 private:
  struct Step {
    CollectionEvent event = CollectionEvent::kNone;
    std::string bytes;
    uint64_t offset = 0;  // of a splice
  };

  [[nodiscard]] bool both_within(uint64_t bytes) const {
    return from_.value_bytes() <= bytes && to_.value_bytes() <= bytes;
  }

  // False: the steps have become too long.
  [[nodiscard]] bool spend(uint64_t bytes) {
    spent_ += bytes;
    return spent_ <= std::min(to_.value_bytes() + effect_bytes(), kMaxDifferenceBytes);
  }
  [[nodiscard]] size_t effect_bytes() const { return target_.key.size() + kDifferenceEffectBytes; }

  bool splices() {
    CollectionEvent event = event_of_string_difference(changes_);
    for (const auto& [begin, end] : differences(from_.string(), to_.string())) {
      if (!spend(effect_bytes() + end - begin)) return false;
      steps_.push_back({std::exchange(event, CollectionEvent::kStringSilent),
                        base::copy_of_long(to_.string().substr(begin, end - begin)), begin});
    }
    return true;
  }

  // --- Lists.

  [[nodiscard]] ListDiffLimits list_limits() const {
    if (both_within(kMaxWholeValueBytes)) return {UINT64_MAX, UINT64_MAX};
    uint64_t rows = 0;
    bool removes = false;  // a value may have been found at any depth
    base::LongLoop loop;
    for (const auto& [kind, effect, seen_expiry_ms] : changes_) {
      loop.step(1 + effect.value.size() / 64);
      if (effect.kind != EffectKind::kChange || effect.type != ValueType::kList) continue;
      rows += inline_elements(effect.type, 0, effect.value.substr(kListChangeHead.size())).size();
      removes |= kind == ChangeKind::kRemoveLeft || kind == ChangeKind::kRemoveRight;
    }
    return {.gap = rows, .depth = removes ? UINT64_MAX : rows};
  }

  bool exchanges() {
    const HashedList from{from_.elements(hash_seed_), hash_of_value(from_, hash_seed_).hash};
    const HashedList to{to_.elements(hash_seed_), hash_of_value(to_, hash_seed_).hash};
    const auto hunks = diff_lists(from, to, hash_seed_, list_limits());
    if (!hunks) return false;
    const uint64_t size = from.elements.size();
    base::LongLoop loop;
    // The last one first, so that the ranks of the others hold.
    for (auto hunk = hunks->rbegin(); hunk != hunks->rend(); ++hunk, loop.step()) {
      if (!spend(effect_bytes())) return false;
      Step& step = steps_.emplace_back();
      step.event = event_of_hunk(*hunk, size);
      begin_exchange(hunk->rank, hunk->removed, step.bytes);
      auto place = to.elements.at_rank(hunk->source);
      for (uint64_t i = 0; i < hunk->added; ++i, place.next(), loop.step()) {
        if (!spend(place.bytes().size())) return false;
        base::append_long(step.bytes, place.bytes());
      }
    }
    return true;
  }

  // --- Hashes, sets and sorted sets. The put comes first: the key would go with its last element.

  void begin_elements() {
    steps_.assign(3, {});
    steps_[0].event = steps_[1].event = type_row(to_.type()).event_of_adding;
    steps_.back().event = event_of_taking(to_.type());
    spent_ = 0;
  }

  bool compare_element(std::string_view name) {
    const auto old = from_.elements_by_name(hash_seed_).find(name);
    const auto wanted = to_.elements_by_name(hash_seed_).find(name);
    if (wanted.at_end() ? old.at_end() : !old.at_end() && old.bytes() == wanted.bytes())
      return true;
    // A Redis that gets the steps as ZADD sees no change between 0 and -0.
    if (to_.type() == ValueType::kSortedSet && !old.at_end() && !wanted.at_end() &&
        old.row().score == wanted.row().score) {
      if (steps_[0].bytes.empty()) begin_put(steps_[0].bytes);
      append_row({.name = name, .score = 1}, RowTail::kScore, steps_[0].bytes);
    }
    std::string& change = (wanted.at_end() ? steps_.back() : steps_[1]).bytes;
    if (change.empty()) {
      wanted.at_end() ? begin_take(change) : begin_put(change);
      spent_ += effect_bytes();
    }
    if (!spend(wanted.at_end() ? 1 + name.size() : wanted.bytes().size())) return false;
    wanted.at_end() ? append_row({.name = name}, RowTail::kNothing, change)
                    : base::append_long(change, wanted.bytes());
    return true;
  }

  bool end_elements() {
    std::erase_if(steps_, [](const Step& step) { return step.bytes.empty(); });
    return true;
  }

  bool named_elements() {
    begin_elements();
    absl::flat_hash_set<std::string_view> seen;
    base::LongLoop loop;
    const auto compare_once = [&](const Row& row, std::string_view) {
      return !seen.insert(row.name).second || compare_element(row.name);
    };
    for (const SharedChange& change : changes_) {
      loop.step();
      const Effect& effect = change.effect;
      if (effect.kind != EffectKind::kChange || effect.type != to_.type()) continue;
      const bool puts = kind_of_change(effect.value) == CollectionChange::kPut;
      const RowTail tail = puts ? row_tail(effect.type) : RowTail::kNothing;
      if (!all_rows(effect.value.substr(1), tail, compare_once)) return false;
    }
    return end_elements();
  }

  bool all_elements() {
    begin_elements();
    base::LongLoop loop;
    const Elements wanted = to_.elements(hash_seed_), old = from_.elements(hash_seed_);
    const ElementsByName wanted_names = to_.elements_by_name(hash_seed_);
    for (auto place = wanted.begin(); !place.at_end(); place.next(), loop.step()) {
      if (!compare_element(place.row().name)) return false;
    }
    for (auto place = old.begin(); !place.at_end(); place.next(), loop.step()) {
      const std::string_view name = place.row().name;
      if (wanted_names.find(name).at_end() && !compare_element(name)) return false;
    }
    return end_elements();
  }

  // Tries the steps on a copy, which shares all that they do not touch.
  [[nodiscard]] bool verified() const {
    const LargeValue::Reference copy =
        EntryAccess::is_large(from_)
            ? EntryAccess::large(from_)->clone()
            : LargeValue::Reference(
                  Collection::create(from_.type(), hash_seed_, EntryAccess::inline_value(from_)));
    base::LongLoop loop;
    for (const Step& step : steps_) {
      static_cast<Collection&>(*copy).change(step.bytes, nullptr);
      loop.step();
    }
    const RowsHash wanted = hash_of_value(to_, hash_seed_);
    return copy->hash() == wanted.hash && copy->size() == wanted.rows;
  }

  const Entry& from_;
  const Entry& to_;
  const std::span<const SharedChange> changes_;
  const EffectTarget target_;
  const uint64_t hash_seed_;
  std::vector<Step> steps_;
  uint64_t spent_ = 0;  // about the bytes that the steps take in a record
};

// False, without a call, if it takes a new value. REQUIRES: both have one type.
bool change_value_in_place(const Entry& from, const Entry& to,
                           std::span<const SharedChange> changes, EffectTarget target,
                           uint64_t hash_seed, absl::FunctionRef<void(const Effect&)> apply) {
  const bool other_expiry = from.expiry_ms() != to.expiry_ms();
  if (!same_contents(from, to, hash_seed)) {
    ValueDifference difference(from, to, changes, target, hash_seed);
    if (!difference.find()) return false;
    difference.apply_to(apply);
  }
  if (other_expiry) {
    apply({.kind = EffectKind::kSetExpiry,
           .database = target.database,
           .key = target.key,
           .expiry_ms = to.expiry_ms()});
  }
  return true;
}

}  // namespace

bool same_value(const Entry* a, const Entry* b, uint64_t hash_seed) {
  if (a == nullptr || b == nullptr) return a == b;
  return a->expiry_ms() == b->expiry_ms() && same_contents(*a, *b, hash_seed);
}

bool diff_values(const Entry* from, const Entry* to, std::span<const SharedChange> changes,
                 EffectTarget target, uint64_t hash_seed,
                 absl::FunctionRef<void(const Effect&)> apply) {
  if (to == nullptr) {
    if (from == nullptr) return true;
    apply({.kind = EffectKind::kDelete, .database = target.database, .key = target.key});
    return true;
  }
  if (from != nullptr && from->type() == to->type() &&
      change_value_in_place(*from, *to, changes, target, hash_seed, apply)) {
    return true;
  }
  if (to->value_bytes() > kMaxWholeValueBytes) return false;
  std::string rows;
  Effect effect = set_of_whole_value(*to, target, rows);
  if (to->type() == ValueType::kString) effect.event = event_of_string_difference(changes);
  apply(effect);
  return true;
}

}  // namespace kvorum::storage
