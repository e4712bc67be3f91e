#include "storage/regions/resolve.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "storage/disk/byte_order.h"
#include "storage/regions/change_values.h"
#include "storage/regions/content_digest.h"
#include "storage/regions/list_removal.h"
#include "storage/values/string_differences.h"

namespace kvorum::storage {

namespace {

constexpr uint64_t kSharedSparseSketchBytes = 3000;
constexpr size_t kFewRaisedRegisters = 32;
// What an effect and its inverse take besides the key.
constexpr size_t kResolvedEffectBytes = 128;

// In a sparse sketch each register has to be searched, so many are raised in one pass.
sketch::Added raise_many_registers(std::string& bytes, std::string_view marks) {
  sketch::Registers registers = {};
  if (!sketch::raise(registers, bytes)) return sketch::Added::kDamaged;
  bool raised = false;
  while (!marks.empty()) {
    const sketch::Mark mark = take_raised_register(marks);
    raised |= mark.value > registers[mark.index];
    registers[mark.index] = std::max(registers[mark.index], mark.value);
  }
  if (!raised) return sketch::Added::kNothingNew;
  sketch::set_registers(bytes, registers, true, kSharedSparseSketchBytes);
  return sketch::Added::kRaised;
}

sketch::Added raise_registers(std::string& bytes, std::string_view marks) {
  if (marks.size() > kFewRaisedRegisters * kRaisedRegisterBytes && !sketch::is_dense(bytes)) {
    return raise_many_registers(bytes, marks);
  }
  auto result = sketch::Added::kNothingNew;
  while (!marks.empty() && result != sketch::Added::kDamaged) {
    const auto added = sketch::add(bytes, take_raised_register(marks), kSharedSparseSketchBytes);
    if (added != sketch::Added::kNothingNew) result = added;
  }
  return result;
}

std::optional<int64_t> add_to_counter(std::string_view counter, std::string_view amount) {
  const std::optional<int64_t> old = parse_counter(counter);
  int64_t sum = 0;
  if (!old || __builtin_add_overflow(*old, *parse_counter(amount), &sum)) return std::nullopt;
  return sum;
}

// One change on one key. The functions for the kinds return false to refuse. They read all that
// they need of the entry before their first effect.
class Resolution {
 public:
  Resolution(const SharedChange& change, ExpiryMs time_ms, const Entry* entry, uint64_t hash_seed,
             absl::FunctionRef<void(const Effect&)> apply)
      : own_(change.effect),
        due_(entry != nullptr && entry->expires_by(time_ms)),
        entry_(due_ ? nullptr : entry),
        // A command cannot have seen a key that was due: it has made a new one.
        expiry_ms_(entry_ != nullptr                 ? entry_->expiry_ms()
                   : change.seen_expiry_ms > time_ms ? change.seen_expiry_ms
                                                     : 0),
        hash_seed_(hash_seed),
        apply_(apply) {}

  bool run(ChangeKind kind) {
    if (!make_effects(kind)) return false;
    drop_if_due();
    return true;
  }

 private:
  bool make_effects(ChangeKind kind) {
    if (kind == ChangeKind::kOverwrite || kind == ChangeKind::kExpiry) return replace();
    if (kind == ChangeKind::kFirstExpiry) {
      return (expiry_ms_ != 0 && expiry_ms_ <= own_.expiry_ms) || replace();
    }
    if (kind == ChangeKind::kKeepExpiry) return set_string(own_.value);
    if (entry_ != nullptr && entry_->type() != own_.type) return false;
    switch (kind) {
      case ChangeKind::kElements:
        return kind_of_change(own_.value) == CollectionChange::kPut ? put() : take();
      case ChangeKind::kAdd:
        return own_.type == ValueType::kString ? add_to_string() : add_to_element();
      case ChangeKind::kPushLeft:
        return grow(own_.value);
      case ChangeKind::kPushRight:
        return push_right();
      case ChangeKind::kRemoveLeft:
      case ChangeKind::kRemoveRight:
        return remove_values(kind == ChangeKind::kRemoveRight);
      case ChangeKind::kAppend:
        return append();
      case ChangeKind::kBit:
        return set_bit();
      case ChangeKind::kRaise:
        return raise();
      default:
        CHECK(false) << "change kind " << static_cast<int>(kind);
        return false;
    }
  }

  bool replace() {
    if (own_.kind == EffectKind::kDelete) {
      if (std::exchange(due_, false) || entry_ != nullptr) emit(own_);
    } else if (own_.kind == EffectKind::kSet ||
               (entry_ != nullptr && (own_.expiry_ms != 0 || expiry_ms_ != 0))) {
      emit(own_);
    }
    return true;
  }

  // --- Strings.

  bool add_to_string() {
    if (entry_ == nullptr) return set_string(own_.value);
    const std::optional<int64_t> sum = add_to_counter(entry_->string(), own_.value);
    return sum && set_string(CounterText(*sum).view());
  }

  bool append() {
    if (entry_ == nullptr) return set_string(own_.value);
    const uint64_t offset = entry_->string().size();
    if (offset + own_.value.size() > kMaxSharedStringBytes) return false;
    splice(offset, own_.value, offset + own_.value.size(), own_.event);
    return true;
  }

  bool set_bit() {
    std::string_view bytes = own_.value;
    uint64_t number = 0;
    CHECK(take_varint(bytes, number));
    const uint64_t offset = number / 2 / 8;
    if (offset >= kMaxSharedStringBytes) return false;
    const std::string_view old = entry_ == nullptr ? std::string_view() : entry_->string();
    const int before = offset < old.size() ? static_cast<uint8_t>(old[offset]) : 0;
    const int mask = 0x80 >> (number / 2 % 8);
    const int after = number % 2 != 0 ? before | mask : before & ~mask;
    if (offset < old.size() && after == before) return true;
    const auto byte = static_cast<char>(after);
    splice(offset, {&byte, 1}, std::max<uint64_t>(old.size(), offset + 1), own_.event);
    give_expiry_if_new();
    return true;
  }

  bool raise() {
    if (entry_ != nullptr && !sketch::is_sketch(entry_->string())) return false;
    std::string bytes =
        entry_ == nullptr ? sketch::make_empty() : base::copy_of_long(entry_->string());
    const sketch::Added added = raise_registers(bytes, own_.value);
    if (added == sketch::Added::kDamaged || bytes.size() > kMaxSharedStringBytes) return false;
    if (added == sketch::Added::kNothingNew && entry_ != nullptr) return true;
    sketch::forget_count(bytes);
    if (entry_ == nullptr) return set_string(bytes);
    const std::vector<Stretch> changed = differences(entry_->string(), bytes);
    size_t cost = 0;
    for (const auto& [begin, end] : changed) cost += end - begin + own_.key.size();
    if (cost > bytes.size() / 2) return set_string(bytes);
    CollectionEvent event = own_.event;
    for (const auto& [begin, end] : changed) {
      splice(begin, std::string_view(bytes).substr(begin, end - begin), bytes.size(),
             std::exchange(event, CollectionEvent::kStringSilent));
    }
    return true;
  }

  bool set_string(std::string_view value) {
    emit_own_with(value, expiry_ms_);
    return true;
  }

  void splice(uint64_t offset, std::string_view bytes, uint64_t length, CollectionEvent event) {
    emit({.kind = EffectKind::kSplice,
          .database = own_.database,
          .raw = true,
          .event = event,
          .key = own_.key,
          .value = bytes,
          .offset = offset,
          .length = length});
  }

  // --- Collections.

  // Rows are compared as bytes, so a score of 0 replaces one of -0 in every region.
  bool put() {
    if (entry_ == nullptr) return grow(own_.value);
    const auto elements = entry_->elements_by_name(hash_seed_);
    const auto is_there = [&elements](const Row& row, std::string_view bytes) {
      const auto place = elements.find(row.name);
      return !place.at_end() && place.bytes() == bytes;
    };
    return all_rows(own_.value.substr(1), row_tail(own_.type), is_there) || grow(own_.value);
  }

  bool take() {
    if (entry_ == nullptr) return true;
    const auto elements = entry_->elements_by_name(hash_seed_);
    const std::string_view names = own_.value.substr(1);
    const auto all_are = [&](bool present) {
      return all_rows(names, RowTail::kNothing, [&](const Row& row, std::string_view) {
        return elements.find(row.name).at_end() != present;
      });
    };
    if (all_are(false)) return true;
    if (own_.type != ValueType::kHash || all_are(true)) {
      emit(own_);
      return true;
    }
    // Subscribers hear of each field that the effect names.
    std::string change;
    begin_take(change);
    all_rows(names, RowTail::kNothing, [&](const Row& row, std::string_view bytes) {
      if (!elements.find(row.name).at_end()) base::append_long(change, bytes);
      return true;
    });
    emit_own_with(change, 0);
    return true;
  }

  bool add_to_element() {
    if (entry_ == nullptr) return grow(own_.value);
    Row row;
    load_row(own_.value.data() + 1, row_tail(own_.type), row);
    const auto place = entry_->elements_by_name(hash_seed_).find(row.name);
    if (place.at_end()) return grow(own_.value);
    const Row old = place.row();
    if (own_.type == ValueType::kHash) {
      const std::optional<int64_t> sum = add_to_counter(old.value, row.value);
      return sum && put_row({.name = row.name, .value = CounterText(*sum).view()});
    }
    row.score += old.score;
    return !std::isnan(row.score) && (row.score == old.score || put_row(row));
  }

  bool put_row(const Row& row) {
    std::string change;
    begin_put(change);
    append_row(row, row_tail(own_.type), change);
    return grow(change);
  }

  bool push_right() {
    if (entry_ == nullptr) return grow(own_.value);
    if (!has_room_for(own_.value)) return false;
    std::string change;
    begin_exchange(entry_->elements(hash_seed_).size(), 0, change);
    base::append_long(change, own_.value.substr(kListChangeHead.size()));
    emit_own_with(change, 0);
    return true;
  }

  bool remove_values(bool from_right) {
    if (entry_ == nullptr) return true;
    const ListExchanges plan =
        plan_removal(entry_->elements(hash_seed_), own_.value.substr(kListChangeHead.size()),
                     from_right, own_.key.size() + kResolvedEffectBytes);
    Effect effect = own_;
    base::LongLoop loop;
    for (const std::string& change : plan) {
      effect.value = change;
      effect.event = &change == &plan.back() ? own_.event : CollectionEvent::kNone;
      emit(effect);
      loop.step(1 + change.size() / 16);
    }
    return true;
  }

  [[nodiscard]] bool has_room_for(std::string_view change) const {
    const uint64_t bytes = entry_ == nullptr ? 0 : entry_->value_bytes();
    return bytes + change.size() <= kMaxSharedCollectionBytes;
  }

  bool grow(std::string_view change) {
    if (!has_room_for(change)) return false;
    emit_own_with(change, 0);
    give_expiry_if_new();
    return true;
  }

  // --- Effects.

  void emit_own_with(std::string_view value, ExpiryMs expiry_ms) {
    const bool same = value.data() == own_.value.data() && expiry_ms == own_.expiry_ms;
    if (same) return emit(own_);
    Effect effect = own_;
    effect.value = value;
    effect.expiry_ms = expiry_ms;
    emit(effect);
  }

  void give_expiry_if_new() {
    if (entry_ != nullptr || expiry_ms_ == 0) return;
    emit({.kind = EffectKind::kSetExpiry,
          .database = own_.database,
          .key = own_.key,
          .expiry_ms = expiry_ms_});
  }

  void drop_if_due() {
    if (!std::exchange(due_, false)) return;
    apply_({.kind = EffectKind::kDelete, .database = own_.database, .key = own_.key});
  }

  void emit(const Effect& effect) {
    drop_if_due();
    apply_(effect);
  }

  const Effect& own_;
  bool due_;                  // the key has yet to be deleted
  const Entry* const entry_;  // null: missing or due
  const ExpiryMs expiry_ms_;  // the key's, or what it gets if it is created
  const uint64_t hash_seed_;
  const absl::FunctionRef<void(const Effect&)> apply_;
};

}  // namespace

std::string fingerprint(const Entry& entry) {
  std::string bytes(kFingerprintBytes, '\0');
  store_little_endian(bytes.data(), content_digest(entry));
  return bytes;
}

bool resolve(const SharedChange& change, ExpiryMs time_ms, const Entry* entry, uint64_t hash_seed,
             absl::FunctionRef<void(const Effect&)> apply) {
  if (!frees_key(change.kind)) {
    return Resolution(change, time_ms, entry, hash_seed, apply).run(change.kind);
  }
  if (entry == nullptr) return true;
  if (change.kind == ChangeKind::kEvictIfSame ? fingerprint(*entry) == change.effect.value
                                              : entry->expires_by(change.effect.expiry_ms)) {
    apply({.kind = EffectKind::kDelete,
           .database = change.effect.database,
           .evicted = change.kind != ChangeKind::kDeleteIfDue,
           .key = change.effect.key});
  }
  return true;
}

}  // namespace kvorum::storage
