// What each kind of effect does to the keyspace, and which steps would take it back.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/keyspace/entry_access.h"
#include "storage/keyspace/keyspace.h"
#include "storage/keyspace/table.h"
#include "storage/keyspace/tombstones.h"
#include "storage/values/collection.h"
#include "storage/values/type_methods.h"

namespace kvorum::storage {
namespace {

uint64_t count_taken_as_due(const Entry& hash, std::string_view change) {
  if (static_cast<CollectionChange>(change.front()) != CollectionChange::kTakeDue) return 0;
  change.remove_prefix(1);
  DueFields due;
  return parse_due_fields(change, due) ? hash.count_due_fields(due) : 0;
}

constexpr uint64_t kLongUndoBytes = CompoundValue::kLongUndoBytes;

// A long undo takes the place of what was removed. It must not take twice that, not even while it
// grows.
void change_with_tight_undo(CompoundValue& value, std::string_view change, std::string& undo) {
  constexpr size_t kSlackBytes = 64 << 10;
  if (const uint64_t bytes = value.long_undo_bytes(change); bytes != 0)
    undo.reserve(undo.size() + bytes + kSlackBytes);
  value.change(change, &undo);
  if (undo.capacity() > undo.size() + kSlackBytes + undo.size() / 16) undo.shrink_to_fit();
}

}  // namespace

// Lives for one call of Keyspace::apply().
class Keyspace::Applier {
 public:
  Applier(Keyspace& keyspace, const Effect& effect, Stamp stamp, Inverse& inverse)
      : keyspace_(keyspace), effect_(effect), stamp_(stamp), inverse_(inverse) {}

  bool apply();

 private:
  HashPrefix key_prefix() const { return keyspace_.prefix_of(effect_.key); }
  Entry* find_key(HashPrefix prefix) const {
    return keyspace_.database_table(effect_.database).find(prefix, effect_.key);
  }
  void apply_splice();
  bool apply_change();  // true: the key is gone
  bool shrink(HashPrefix prefix, Entry& entry);
  // False: the change does not trim so much.
  bool trim_a_clone(HashPrefix prefix, Entry*& entry);
  void change_in_place(HashPrefix prefix, Entry& entry);
  bool take_range(HashPrefix prefix, Entry& entry);  // true: the key is gone
  void apply_set_expiry();
  void apply_rename(int to_database, std::string_view to_key);
  void apply_compound_change();
  // For a type of ValueForm::kBytes. True: no byte was left, and the key is gone.
  bool apply_edit();
  // Calls `change` with the entry's large value and the Aside that is returned, and does all that
  // has to be done around it.
  template <class Change>
  std::unique_ptr<Inverse::Aside> change_large(HashPrefix prefix, Entry& entry,
                                               const Change& change);
  void apply_copy();
  void apply_flush(int database);
  void splice_in_place(HashPrefix prefix, Entry& entry);
  // Puts `entry` into its table, in the place of one of the same key. If `gives_up_large`, that
  // one's large value lives on in `entry`.
  Entry* put(int database, HashPrefix prefix, EntryPtr entry, bool gives_up_large = false);
  // Takes the key out, if present; if `large_holder` is set, its large value lives on there.
  void take(HashPrefix prefix, Entry* large_holder = nullptr);

  Keyspace& keyspace_;
  const Effect& effect_;
  const Stamp stamp_;
  Inverse& inverse_;
};

Entry* Keyspace::Applier::put(int database, HashPrefix prefix, EntryPtr entry,
                              bool gives_up_large) {
  Table& table = keyspace_.writable_table(database);
  Entry* added = entry.get();
  keyspace_.access_clock_.created(*added);
  EntryPtr old = table.exchange(prefix, std::move(entry));
  if (old != nullptr) {
    keyspace_.access_clock_.replaced(*old, *added);
    if (keyspace_.observer_ != nullptr) keyspace_.observer_->entry_changes(table, prefix, *old);
    if (gives_up_large && EntryAccess::is_large(*old)) EntryAccess::drop_large(*old);
  }
  inverse_.add_replacement(database, prefix, std::move(old), added);
  return added;
}

void Keyspace::Applier::take(HashPrefix prefix, Entry* large_holder) {
  Table& table = keyspace_.writable_table(effect_.database);
  EntryPtr old = table.remove(prefix, effect_.key);
  if (old == nullptr) return;
  if (keyspace_.observer_ != nullptr) keyspace_.observer_->entry_changes(table, prefix, *old);
  if (large_holder != nullptr && EntryAccess::is_large(*old)) EntryAccess::drop_large(*old);
  inverse_.add_removal(effect_.database, prefix, std::move(old), large_holder);
}

[[gnu::always_inline]] inline bool Keyspace::Applier::apply() {
  if (keyspace_.tombstones_ != nullptr)
    inverse_.marks_ += keyspace_.tombstones_->note(effect_, stamp_);
  switch (effect_.kind) {
    case EffectKind::kSet: {
      EntryPtr entry = EntryAccess::make_of_type(
          {effect_.key, effect_.type, effect_.raw, effect_.expiry_ms, stamp_, &keyspace_.pool_},
          effect_.value, keyspace_.hash_seed_, keyspace_.dropped_);
      put(effect_.database, key_prefix(), std::move(entry));
      return false;
    }
    case EffectKind::kSplice:
      apply_splice();
      return false;
    case EffectKind::kChange:
      if (!apply_change()) return false;
      if (keyspace_.tombstones_ != nullptr)
        inverse_.marks_ += keyspace_.tombstones_->note_removal(effect_, stamp_);
      return true;
    case EffectKind::kSetExpiry:
      apply_set_expiry();
      return false;
    case EffectKind::kDelete:
      take(key_prefix());
      return false;
    case EffectKind::kRename:
      apply_rename(effect_.database, effect_.other_key);
      return false;
    case EffectKind::kMove:
      apply_rename(effect_.other_database, effect_.key);
      return false;
    case EffectKind::kCopy:
      apply_copy();
      return false;
    case EffectKind::kSwapDatabases:
      CHECK(is_of_clients(effect_.database) && is_of_clients(effect_.other_database));
      keyspace_.tables_.swap(effect_.database, effect_.other_database);
      inverse_.add_swap(effect_.database, effect_.other_database);
      return false;
    case EffectKind::kFlush:
      if (effect_.database != kAllDatabases) {
        apply_flush(effect_.database);
      } else {
        for (const int database : keyspace_.databases()) apply_flush(database);
      }
      return false;
    case EffectKind::kRegionNote:
      if (effect_.value.front() == kOwnNote) keyspace_.newest_own_note_ = stamp_.hlc;
      return false;
    case EffectKind::kMerge:
    case EffectKind::kForgetTombstones:
      return false;
  }
  CHECK(false) << "effect kind " << static_cast<int>(effect_.kind);
  return false;
}

void Keyspace::Applier::apply_splice() {
  CHECK(effect_.offset <= effect_.length &&
        effect_.value.size() <= effect_.length - effect_.offset);
  const HashPrefix prefix = key_prefix();
  Entry* entry = find_key(prefix);
  const bool in_place = entry != nullptr && entry->type() == ValueType::kString &&
                        EntryAccess::is_large(*entry) && effect_.length > kMaxInlineValueBytes;
  if (in_place) {
    return splice_in_place(prefix, *entry);
  }
  const bool known = entry != nullptr && entry->type() == ValueType::kString;
  const std::string_view old = known ? entry->string() : std::string_view();
  const ExpiryMs expiry_ms = known ? entry->expiry_ms() : 0;
  EntryPtr spliced = EntryAccess::make_spliced(
      {effect_.key, ValueType::kString, true, expiry_ms, stamp_, &keyspace_.pool_},
      {old, effect_.offset, effect_.value, effect_.length});
  put(effect_.database, prefix, std::move(spliced));
}

template <class Change>
std::unique_ptr<Inverse::Aside> Keyspace::Applier::change_large(HashPrefix prefix, Entry& entry,
                                                                const Change& change) {
  Table& table = keyspace_.writable_table(effect_.database);
  if (keyspace_.observer_ != nullptr) keyspace_.observer_->entry_changes(table, prefix, entry);
  auto aside = std::make_unique<Inverse::Aside>();
  aside->stamp = entry.stamp();
  aside->raw = entry.raw();
  table.begin_change(prefix, entry);
  change(EntryAccess::writable_large(entry), *aside);
  EntryAccess::restamp(entry, stamp_,
                       entry.raw() || effect_.raw || effect_.kind == EffectKind::kSplice);
  keyspace_.access_clock_.changed(entry);
  table.end_change(prefix, entry);
  return aside;
}

void Keyspace::Applier::splice_in_place(HashPrefix prefix, Entry& entry) {
  const auto splice = [&](LargeValue& value, Inverse::Aside& aside) {
    auto& string = static_cast<LargeString&>(value);
    aside.splice = string.undo_of_splice(effect_.offset, effect_.value.size(), effect_.length);
    string.splice(effect_.offset, effect_.value, effect_.length);
  };
  inverse_.add_splice(Inverse::StepKind::kSplice, effect_.database, prefix, &entry,
                      change_large(prefix, entry, splice));
}

bool Keyspace::Applier::apply_edit() {
  const HashPrefix prefix = key_prefix();
  Entry* entry = find_key(prefix);
  if (entry == nullptr || entry->type() != effect_.type) return false;
  const Replacements edits = methods_of(effect_.type).replacements_of(effect_.value);
  const std::string_view old = entry->string();
  const std::optional<size_t> size = size_after(old.size(), edits);
  if (!size.has_value()) return false;
  const size_t length = *size;
  if (length == 0) {
    take(prefix);
    return true;
  }
  // One that has shrunk much is made anew, to give its memory back.
  if (std::min(old.size(), length) <= kMaxInlineValueBytes ||
      length < EntryAccess::large(*entry)->memory_bytes() / 2) {
    put(effect_.database, prefix,
        EntryAccess::make({effect_.key, effect_.type, entry->raw() || effect_.raw,
                           entry->expiry_ms(), stamp_, &keyspace_.pool_},
                          replaced(old, edits)));
    return false;
  }
  const auto replace = [&](LargeValue& value, Inverse::Aside& aside) {
    auto& string = static_cast<LargeString&>(value);
    aside.splice.bytes = string.undo_of_replace(edits);
    string.replace(edits);
  };
  inverse_.add_splice(Inverse::StepKind::kEdit, effect_.database, prefix, entry,
                      change_large(prefix, *entry, replace));
  return false;
}

// A collection in its entry is made anew, and the old entry moves into the inverse.
bool Keyspace::Applier::apply_change() {
  if (!is_built_in(effect_.type)) {
    if (!has_rows(effect_.type)) return apply_edit();
    apply_compound_change();
    return false;
  }
  const HashPrefix prefix = key_prefix();
  Entry* entry = find_key(prefix);
  const bool known = entry != nullptr && entry->type() == effect_.type;
  const uint64_t due =
      known && entry->fields_expire() ? count_taken_as_due(*entry, effect_.value) : 0;
  if (due != 0 && due == entry->elements(keyspace_.hash_seed_).size()) {
    take(prefix);  // as quick as DEL
    return true;
  }
  keyspace_.due_fields_taken_ += due;
  if (known && EntryAccess::is_large(*entry)) {
    if (effect_.value.front() == static_cast<char>(CollectionChange::kTakeRange))
      return take_range(prefix, *entry);
    if (effect_.type != ValueType::kList || !trim_a_clone(prefix, entry))
      change_in_place(prefix, *entry);
    return shrink(prefix, *entry);
  }
  const bool raw = effect_.raw || (known && entry->raw());
  const ExpiryMs expiry_ms = known ? entry->expiry_ms() : 0;
  EntryPtr changed = EntryAccess::make_changed(
      {effect_.key, effect_.type, raw, expiry_ms, stamp_, &keyspace_.pool_},
      known ? entry : nullptr, effect_.value, keyspace_.hash_seed_, keyspace_.dropped_);
  if (changed == nullptr) {
    if (known) take(prefix);
    return known;
  }
  put(effect_.database, prefix, std::move(changed));
  return false;
}

// A short record can trim most of a node's data, and its undo would copy all of that. A clone
// shares the tree instead, and the old entry is the inverse.
bool Keyspace::Applier::trim_a_clone(HashPrefix prefix, Entry*& entry) {
  const auto& value = static_cast<const CompoundValue&>(*EntryAccess::large(*entry));
  const uint64_t bytes = value.encoded_bytes();
  const uint64_t trimmed = bytes < kLongUndoBytes ? 0 : value.count_trimmed(effect_.value);
  if (trimmed < 2 || bytes / value.size() * trimmed < kLongUndoBytes) return false;
  EntryPtr clone = EntryAccess::make_sharing(*entry, entry->key(), entry->expiry_ms(), stamp_);
  static_cast<CompoundValue&>(EntryAccess::writable_large(*clone)).change(effect_.value, nullptr);
  EntryAccess::restamp(*clone, stamp_, entry->raw() || effect_.raw);
  entry = put(effect_.database, prefix, std::move(clone));
  return true;
}

void Keyspace::Applier::change_in_place(HashPrefix prefix, Entry& entry) {
  const auto change = [&](LargeValue& value, Inverse::Aside& aside) {
    if (effect_.raw && effect_.type == ValueType::kHash)
      static_cast<Collection&>(value).set_outgrown(true);
    change_with_tight_undo(static_cast<CompoundValue&>(value), effect_.value, aside.change);
  };
  inverse_.add_change(effect_.database, prefix, &entry, change_large(prefix, entry, change));
}

// Unlike a list, a sorted set is not cloned: the members lie all over its index by name, which
// would be copied whole. Only the rows are kept, and they lie together.
bool Keyspace::Applier::take_range(HashPrefix prefix, Entry& entry) {
  const uint64_t size = EntryAccess::large(entry)->size();
  std::string_view range = effect_.value.substr(1);
  if (take_exchanged_range(range, size).removed == size) {
    take(prefix);  // as quick as DEL
    return true;
  }
  const auto change = [&](LargeValue& value, Inverse::Aside& aside) {
    auto& members = static_cast<Collection&>(value);
    const uint64_t bytes = members.encoded_bytes();
    aside.rows = LargeValue::Reference(members.share_rows().release());
    aside.change = effect_.value;
    members.change(effect_.value, nullptr);
    inverse_.memory_bytes_ += bytes - members.encoded_bytes();
  };
  inverse_.add_change(effect_.database, prefix, &entry, change_large(prefix, entry, change));
  return shrink(prefix, entry);
}

// A large collection that has become small moves into its entry. True: it was empty, and is gone.
bool Keyspace::Applier::shrink(HashPrefix prefix, Entry& entry) {
  const auto& collection = static_cast<const Collection&>(*EntryAccess::large(entry));
  if (collection.size() == 0) {
    take(prefix);
    return true;
  }
  if (collection.encoded_bytes() <= kMaxInlineRows / 2 && !collection.only_run().empty()) {
    // Half of what an entry takes, so that the next change does not move it out again.
    put(effect_.database, prefix,
        EntryAccess::make_of_type(
            {entry.key(), effect_.type, entry.raw(), entry.expiry_ms(), stamp_},
            collection.only_run(), keyspace_.hash_seed_, keyspace_.dropped_));
  }
  return false;
}

void Keyspace::Applier::apply_set_expiry() {
  const HashPrefix prefix = key_prefix();
  const Entry* entry = find_key(prefix);
  if (entry == nullptr) return;
  EntryPtr changed =
      EntryAccess::make_sharing(*entry, entry->key(), effect_.expiry_ms, stamp_, &keyspace_.pool_);
  put(effect_.database, prefix, std::move(changed), true);
}

void Keyspace::Applier::apply_compound_change() {
  const HashPrefix prefix = key_prefix();
  Entry* entry = find_key(prefix);
  if (entry == nullptr || entry->type() != effect_.type) {
    EntryPtr made = EntryAccess::make_of_type({effect_.key, effect_.type, effect_.raw, 0, stamp_},
                                              {}, keyspace_.hash_seed_, keyspace_.dropped_);
    if (made == nullptr) return;
    static_cast<CompoundValue*>(EntryAccess::large(*made))->change(effect_.value, nullptr);
    put(effect_.database, prefix, std::move(made));
    return;
  }
  // The rows that these remove lie together, so a clone copies few leaves.
  const bool takes_ranges = effect_.event == CollectionEvent::kStreamTrim ||
                            effect_.event == CollectionEvent::kStreamDestroyGroup;
  if (!takes_ranges || !trim_a_clone(prefix, entry)) change_in_place(prefix, *entry);
}

// Puts the new key in before taking the old one out. Undo goes in reverse order: the old entry gets
// its large value back before the new entry, which has it, is destroyed.
void Keyspace::Applier::apply_rename(int to_database, std::string_view to_key) {
  if (to_database == effect_.database && to_key == effect_.key) return;
  const HashPrefix prefix = key_prefix();
  const Entry* entry = find_key(prefix);
  if (entry == nullptr) return;
  EntryPtr renamed = EntryAccess::make_sharing(*entry, to_key, entry->expiry_ms(), stamp_);
  Entry* holder = put(to_database, keyspace_.prefix_of(to_key), std::move(renamed));
  keyspace_.access_clock_.replaced(*entry, *holder);
  take(prefix, holder);
}

void Keyspace::Applier::apply_copy() {
  if (effect_.other_database == effect_.database && effect_.other_key == effect_.key) return;
  const Entry* entry = keyspace_.find(effect_.database, effect_.key);
  if (entry == nullptr) return;
  EntryPtr copy = EntryAccess::make_sharing(*entry, effect_.other_key, entry->expiry_ms(), stamp_);
  put(effect_.other_database, keyspace_.prefix_of(effect_.other_key), std::move(copy));
}

void Keyspace::Applier::apply_flush(int database) {
  if (keyspace_.database_table(database).size() == 0) return;
  keyspace_.flushed_ |= is_of_clients(database);
  Tables& tables = keyspace_.tables_;
  inverse_.add_flush(database, std::exchange(tables.writable(database), tables.make_table()));
}

bool Keyspace::apply(const Effect& effect, Stamp stamp, Inverse& inverse) {
  return Applier(*this, effect, stamp, inverse).apply();
}

}  // namespace kvorum::storage
