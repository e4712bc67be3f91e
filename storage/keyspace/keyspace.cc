#include "storage/keyspace/keyspace.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/keyspace/entry_access.h"
#include "storage/keyspace/script_keys.h"
#include "storage/keyspace/table.h"
#include "storage/keyspace/tombstones.h"
#include "storage/values/collection.h"
#include "storage/values/digest.h"
#include "storage/values/type_methods.h"

namespace kvorum::storage {

Keyspace::Keyspace(uint64_t hash_seed)
    : hash_seed_(hash_seed),
      graveyard_(std::make_shared<Graveyard>()),
      dropped_(std::make_shared<DroppedTrees>()) {
  for (auto& table : databases_) table = make_table();
}

Keyspace::~Keyspace() = default;

[[gnu::always_inline]] inline Table& Keyspace::database_table(int database) const {
  CHECK(static_cast<unsigned>(database) < kTableCount) << "database " << database;
  return *databases_[static_cast<unsigned>(database)];
}

inline HashPrefix Keyspace::hash_prefix(std::string_view key) const {
  return static_cast<HashPrefix>(hash_key(key, hash_seed_) >> 32);
}

HashPrefix Keyspace::prefix_of(std::string_view key) const { return hash_prefix(key); }

// When the last reference to a table is dropped (commit of a flush, end of a snapshot), the table
// is only put into the graveyard: freeing millions of entries at once would stall the loop.
std::shared_ptr<Table> Keyspace::make_table() {
  return {new Table(hash_seed_), [graveyard = graveyard_](Table* table) {
            std::unique_ptr<Table> owned(table);
            if (owned->size() > 0) graveyard->tables.push_back(std::move(owned));
          }};
}

std::shared_ptr<const Table> Keyspace::table(int database) const {
  CHECK(database >= 0 && database < kTableCount) << "database " << database;
  return databases_[static_cast<size_t>(database)];
}

const Entry* Keyspace::find(int database, std::string_view key) const {
  return database_table(database).find(hash_prefix(key), key);
}

void Keyspace::prefetch(int database, std::span<const std::string_view> keys) const {
  CHECK(keys.size() <= kMaxPrefetched);
  const Table& table = database_table(database);
  std::array<HashPrefix, kMaxPrefetched> prefixes;
  for (size_t i = 0; i < keys.size(); ++i) {
    table.prefetch_partition(prefixes[i] = hash_prefix(keys[i]));
  }
  for (size_t i = 0; i < keys.size(); ++i) table.prefetch_slot(prefixes[i]);
  for (size_t i = 0; i < keys.size(); ++i) table.prefetch_entry(prefixes[i]);
}

// Looks at the first effect of each record only, and at one database: most records have one effect,
// and neighbours are mostly of one database.
void Keyspace::prefetch(std::span<const RecordView> records) const {
  CHECK(records.size() <= kMaxPrefetched);
  std::array<std::string_view, kMaxPrefetched> keys;
  size_t found = 0;
  int database = 0;
  for (const RecordView& record : records) {
    std::string_view payload = record.payload;
    Effect effect;
    if (record.header.kind != RecordKind::kEffects || !decode_effect(payload, effect)) continue;
    if (effect.key.empty()) continue;
    if (found == 0) database = effect.database;
    if (effect.database == database) keys[found++] = effect.key;
  }
  prefetch(database, {keys.data(), found});
}

void Keyspace::set_observer(KeyspaceObserver* observer) {
  CHECK(observer == nullptr || observer_ == nullptr) << "two observers";
  observer_ = observer;
}

void Keyspace::reserve(int database, size_t size) { database_table(database).reserve(size); }

bool Keyspace::load(int database, EntryPtr entry) {
  Table& table = database_table(database);
  const HashPrefix prefix = hash_prefix(entry->key());
  access_clock_.created(*entry);
  return table.insert(prefix, std::move(entry));
}

Entry* Keyspace::put(int database, HashPrefix prefix, EntryPtr entry, bool gives_up_large,
                     Inverse& inverse) {
  Table& table = database_table(database);
  Entry* added = entry.get();
  access_clock_.created(*added);
  EntryPtr old = table.exchange(prefix, std::move(entry));
  if (old != nullptr) {
    access_clock_.replaced(*old, *added);
    if (observer_ != nullptr) observer_->entry_changes(table, prefix, *old);
    if (gives_up_large && EntryAccess::is_large(*old)) EntryAccess::drop_large(*old);
  }
  inverse.add_replacement(database, prefix, std::move(old), added);
  return added;
}

void Keyspace::take(int database, HashPrefix prefix, std::string_view key, Entry* large_holder,
                    Inverse& inverse) {
  Table& table = database_table(database);
  EntryPtr old = table.remove(prefix, key);
  if (old == nullptr) return;
  if (observer_ != nullptr) observer_->entry_changes(table, prefix, *old);
  if (large_holder != nullptr && EntryAccess::is_large(*old)) EntryAccess::drop_large(*old);
  inverse.add_removal(database, prefix, std::move(old), large_holder);
}

void Keyspace::keep_tombstones(bool keep, Hlc horizon) {
  if (!keep) {
    tombstones_ = nullptr;
  } else if (tombstones_ == nullptr) {
    tombstones_ = std::make_unique<Tombstones>(horizon);
  }
}

uint32_t Keyspace::load_tombstones(std::string_view block, Hlc cut) {
  keep_tombstones(true, Hlc{0});
  return tombstones_->load(block, cut);
}

bool Keyspace::apply(const Effect& effect, Stamp stamp, Inverse& inverse) {
  if (tombstones_ != nullptr) inverse.marks_ += tombstones_->note(effect, stamp);
  switch (effect.kind) {
    case EffectKind::kSet: {
      EntryPtr entry = EntryAccess::make_of_type(
          {effect.key, effect.type, effect.raw, effect.expiry_ms, stamp, &pool_}, effect.value,
          hash_seed_, dropped_);
      put(effect.database, hash_prefix(effect.key), std::move(entry), false, inverse);
      return false;
    }
    case EffectKind::kSplice:
      apply_splice(effect, stamp, inverse);
      return false;
    case EffectKind::kChange:
      if (!apply_change(effect, stamp, inverse)) return false;
      if (tombstones_ != nullptr) inverse.marks_ += tombstones_->note_removal(effect, stamp);
      return true;
    case EffectKind::kSetExpiry:
      apply_set_expiry(effect, stamp, inverse);
      return false;
    case EffectKind::kDelete:
      take(effect.database, hash_prefix(effect.key), effect.key, nullptr, inverse);
      return false;
    case EffectKind::kRename:
      apply_rename(effect, effect.database, effect.other_key, stamp, inverse);
      return false;
    case EffectKind::kMove:
      apply_rename(effect, effect.other_database, effect.key, stamp, inverse);
      return false;
    case EffectKind::kCopy:
      apply_copy(effect, stamp, inverse);
      return false;
    case EffectKind::kSwapDatabases:
      CHECK(effect.database < kDatabaseCount && effect.other_database < kDatabaseCount);
      databases_[effect.database].swap(databases_[effect.other_database]);
      inverse.add_swap(effect.database, effect.other_database);
      return false;
    case EffectKind::kFlush:
      for (int database = 0; database < kTableCount; ++database) {
        const bool meant = effect.database == database ||
                           (effect.database == kAllDatabases && database < kDatabaseCount);
        if (meant) apply_flush(database, inverse);
      }
      return false;
    case EffectKind::kRegionNote:
      if (effect.value.front() == kOwnNote) newest_own_note_ = stamp.hlc;
      return false;
    case EffectKind::kMerge:
    case EffectKind::kForgetTombstones:
      return false;
  }
  CHECK(false) << "effect kind " << static_cast<int>(effect.kind);
  return false;
}

void Keyspace::apply_splice(const Effect& effect, Stamp stamp, Inverse& inverse) {
  CHECK(effect.offset <= effect.length && effect.value.size() <= effect.length - effect.offset);
  const HashPrefix prefix = hash_prefix(effect.key);
  Entry* entry = database_table(effect.database).find(prefix, effect.key);
  const bool in_place = entry != nullptr && entry->type() == ValueType::kString &&
                        EntryAccess::is_large(*entry) && effect.length > kMaxInlineValueBytes;
  if (in_place) {
    return splice_in_place(effect, prefix, *entry, stamp, inverse);
  }
  const bool known = entry != nullptr && entry->type() == ValueType::kString;
  const std::string_view old = known ? entry->string() : std::string_view();
  const ExpiryMs expiry_ms = known ? entry->expiry_ms() : 0;
  EntryPtr spliced =
      EntryAccess::make_spliced({effect.key, ValueType::kString, true, expiry_ms, stamp, &pool_},
                                {old, effect.offset, effect.value, effect.length});
  put(effect.database, prefix, std::move(spliced), false, inverse);
}

template <class Change>
std::unique_ptr<Inverse::Aside> Keyspace::change_large(const Effect& effect, HashPrefix prefix,
                                                       Entry& entry, Stamp stamp,
                                                       const Change& change) {
  Table& table = database_table(effect.database);
  if (observer_ != nullptr) observer_->entry_changes(table, prefix, entry);
  auto aside = std::make_unique<Inverse::Aside>();
  aside->stamp = entry.stamp();
  aside->raw = entry.raw();
  table.begin_change(prefix, entry);
  change(EntryAccess::writable_large(entry), *aside);
  EntryAccess::restamp(entry, stamp,
                       entry.raw() || effect.raw || effect.kind == EffectKind::kSplice);
  access_clock_.changed(entry);
  table.end_change(prefix, entry);
  return aside;
}

void Keyspace::splice_in_place(const Effect& effect, HashPrefix prefix, Entry& entry, Stamp stamp,
                               Inverse& inverse) {
  const auto splice = [&](LargeValue& value, Inverse::Aside& aside) {
    auto& string = static_cast<LargeString&>(value);
    aside.splice = string.undo_of_splice(effect.offset, effect.value.size(), effect.length);
    string.splice(effect.offset, effect.value, effect.length);
  };
  inverse.add_splice(Inverse::StepKind::kSplice, effect.database, prefix, &entry,
                     change_large(effect, prefix, entry, stamp, splice));
}

bool Keyspace::apply_edit(const Effect& effect, Stamp stamp, Inverse& inverse) {
  const HashPrefix prefix = hash_prefix(effect.key);
  Entry* entry = database_table(effect.database).find(prefix, effect.key);
  if (entry == nullptr || entry->type() != effect.type) return false;
  const Replacement edit = methods_of(effect.type).replacement_of(effect.value);
  const std::string_view old = entry->string();
  if (edit.offset > old.size() || edit.removed > old.size() - edit.offset) return false;
  const size_t length = old.size() - edit.removed + edit.bytes.size();
  if (length == 0) {
    take(effect.database, prefix, effect.key, nullptr, inverse);
    return true;
  }
  // One that has shrunk much is made anew, to give its memory back.
  if (std::min(old.size(), length) <= kMaxInlineValueBytes ||
      length < EntryAccess::large(*entry)->memory_bytes() / 2) {
    put(effect.database, prefix,
        EntryAccess::make({effect.key, effect.type, entry->raw() || effect.raw, entry->expiry_ms(),
                           stamp, &pool_},
                          replaced(old, edit)),
        false, inverse);
    return false;
  }
  const auto replace = [&](LargeValue& value, Inverse::Aside& aside) {
    auto& string = static_cast<LargeString&>(value);
    aside.splice = {edit.offset,
                    base::copy_of_long(string.view().substr(edit.offset, edit.removed)),
                    edit.bytes.size()};
    string.replace(edit);
  };
  inverse.add_splice(Inverse::StepKind::kEdit, effect.database, prefix, entry,
                     change_large(effect, prefix, *entry, stamp, replace));
  return false;
}

// A collection in its entry is made anew, and the old entry moves into the inverse.
bool Keyspace::apply_change(const Effect& effect, Stamp stamp, Inverse& inverse) {
  if (!is_built_in(effect.type)) {
    if (!has_rows(effect.type)) return apply_edit(effect, stamp, inverse);
    apply_compound_change(effect, stamp, inverse);
    return false;
  }
  const HashPrefix prefix = hash_prefix(effect.key);
  Entry* entry = database_table(effect.database).find(prefix, effect.key);
  const bool known = entry != nullptr && entry->type() == effect.type;
  const uint64_t due =
      known && entry->fields_expire() ? count_taken_as_due(*entry, effect.value) : 0;
  if (due != 0 && due == entry->elements(hash_seed_).size()) {
    take(effect.database, prefix, effect.key, nullptr, inverse);  // as quick as DEL
    return true;
  }
  due_fields_taken_ += due;
  if (known && EntryAccess::is_large(*entry)) {
    if (effect.type != ValueType::kList || !trim_a_clone(effect, prefix, entry, stamp, inverse))
      change_in_place(effect, prefix, *entry, stamp, inverse);
    return shrink(effect, prefix, *entry, stamp, inverse);
  }
  const bool raw = effect.raw || (known && entry->raw());
  const ExpiryMs expiry_ms = known ? entry->expiry_ms() : 0;
  EntryPtr changed =
      EntryAccess::make_changed({effect.key, effect.type, raw, expiry_ms, stamp, &pool_},
                                known ? entry : nullptr, effect.value, hash_seed_, dropped_);
  if (changed == nullptr) {
    if (known) take(effect.database, prefix, effect.key, nullptr, inverse);
    return known;
  }
  put(effect.database, prefix, std::move(changed), false, inverse);
  return false;
}

// A short record can trim most of a node's data, and its undo would copy all of that. A clone
// shares the tree instead, and the old entry is the inverse.
bool Keyspace::trim_a_clone(const Effect& effect, HashPrefix prefix, Entry*& entry, Stamp stamp,
                            Inverse& inverse) {
  constexpr uint64_t kLongUndoBytes = 2 << 20;
  const auto& value = static_cast<const CompoundValue&>(*EntryAccess::large(*entry));
  const uint64_t bytes = value.encoded_bytes();
  const uint64_t trimmed = bytes < kLongUndoBytes ? 0 : value.count_trimmed(effect.value);
  if (trimmed < 2 || bytes / value.size() * trimmed < kLongUndoBytes) return false;
  EntryPtr clone = EntryAccess::make_sharing(*entry, entry->key(), entry->expiry_ms(), stamp);
  static_cast<CompoundValue&>(EntryAccess::writable_large(*clone)).change(effect.value, nullptr);
  EntryAccess::restamp(*clone, stamp, entry->raw() || effect.raw);
  entry = put(effect.database, prefix, std::move(clone), false, inverse);
  return true;
}

void Keyspace::change_in_place(const Effect& effect, HashPrefix prefix, Entry& entry, Stamp stamp,
                               Inverse& inverse) {
  const auto change = [&](LargeValue& value, Inverse::Aside& aside) {
    if (effect.raw && effect.type == ValueType::kHash)
      static_cast<Collection&>(value).set_outgrown(true);
    static_cast<CompoundValue&>(value).change(effect.value, &aside.change);
  };
  inverse.add_change(effect.database, prefix, &entry,
                     change_large(effect, prefix, entry, stamp, change));
}

// A large collection that has become small moves into its entry. True: it was empty, and is gone.
bool Keyspace::shrink(const Effect& effect, HashPrefix prefix, Entry& entry, Stamp stamp,
                      Inverse& inverse) {
  const auto& collection = static_cast<const Collection&>(*EntryAccess::large(entry));
  if (collection.size() == 0) {
    take(effect.database, prefix, effect.key, nullptr, inverse);
    return true;
  }
  if (collection.encoded_bytes() <= kMaxInlineRows / 2 && !collection.only_run().empty()) {
    // Half of what an entry takes, so that the next change does not move it out again.
    put(effect.database, prefix,
        EntryAccess::make_of_type({entry.key(), effect.type, entry.raw(), entry.expiry_ms(), stamp},
                                  collection.only_run(), hash_seed_, dropped_),
        false, inverse);
  }
  return false;
}

void Keyspace::apply_set_expiry(const Effect& effect, Stamp stamp, Inverse& inverse) {
  const HashPrefix prefix = hash_prefix(effect.key);
  const Entry* entry = database_table(effect.database).find(prefix, effect.key);
  if (entry == nullptr) return;
  EntryPtr changed =
      EntryAccess::make_sharing(*entry, entry->key(), effect.expiry_ms, stamp, &pool_);
  put(effect.database, prefix, std::move(changed), true, inverse);
}

void Keyspace::apply_compound_change(const Effect& effect, Stamp stamp, Inverse& inverse) {
  const HashPrefix prefix = hash_prefix(effect.key);
  Entry* entry = database_table(effect.database).find(prefix, effect.key);
  if (entry == nullptr || entry->type() != effect.type) {
    EntryPtr made = EntryAccess::make_of_type({effect.key, effect.type, effect.raw, 0, stamp}, {},
                                              hash_seed_, dropped_);
    if (made == nullptr) return;
    static_cast<CompoundValue*>(EntryAccess::large(*made))->change(effect.value, nullptr);
    put(effect.database, prefix, std::move(made), false, inverse);
    return;
  }
  if (effect.event != CollectionEvent::kStreamTrim ||
      !trim_a_clone(effect, prefix, entry, stamp, inverse))
    change_in_place(effect, prefix, *entry, stamp, inverse);
}

// Puts the new key in before taking the old one out. Undo goes in reverse order: the old entry gets
// its large value back before the new entry, which has it, is destroyed.
void Keyspace::apply_rename(const Effect& effect, int to_database, std::string_view to_key,
                            Stamp stamp, Inverse& inverse) {
  if (to_database == effect.database && to_key == effect.key) return;
  const HashPrefix prefix = hash_prefix(effect.key);
  const Entry* entry = database_table(effect.database).find(prefix, effect.key);
  if (entry == nullptr) return;
  EntryPtr renamed = EntryAccess::make_sharing(*entry, to_key, entry->expiry_ms(), stamp);
  Entry* holder = put(to_database, hash_prefix(to_key), std::move(renamed), false, inverse);
  access_clock_.replaced(*entry, *holder);
  take(effect.database, prefix, effect.key, holder, inverse);
}

void Keyspace::apply_copy(const Effect& effect, Stamp stamp, Inverse& inverse) {
  if (effect.other_database == effect.database && effect.other_key == effect.key) return;
  const Entry* entry = find(effect.database, effect.key);
  if (entry == nullptr) return;
  EntryPtr copy = EntryAccess::make_sharing(*entry, effect.other_key, entry->expiry_ms(), stamp);
  put(effect.other_database, hash_prefix(effect.other_key), std::move(copy), false, inverse);
}

void Keyspace::apply_flush(int database, Inverse& inverse) {
  if (database_table(database).size() == 0) return;
  auto& table = databases_[static_cast<size_t>(database)];
  inverse.add_flush(database, std::exchange(table, make_table()));
}

void Keyspace::apply_record(std::string_view payload, Stamp stamp, Inverse& inverse) {
  Effect effect;
  // An effect counts as the elements that it may have.
  for (base::LongLoop loop; !payload.empty(); loop.step(1 + effect.value.size() / 16)) {
    CHECK(decode_effect(payload, effect)) << "a record that does not decode reached the keyspace";
    apply(effect, stamp, inverse);
  }
}

void Keyspace::apply_committed(std::string_view payload, Stamp stamp) {
  Inverse inverse;
  Effect effect;
  for (base::LongLoop loop; !payload.empty(); loop.step(1 + effect.value.size() / 16)) {
    CHECK(decode_effect(payload, effect)) << "a record that does not decode reached the keyspace";
    apply(effect, stamp, inverse);
    commit_if_large(inverse);
  }
  commit(inverse);
}

void Keyspace::commit_if_large(Inverse& inverse) {
  constexpr size_t kLargeBytes = 1 << 20;
  if (inverse.memory_bytes() < kLargeBytes) return;
  commit(inverse);
  inverse = Inverse();
}

void Keyspace::commit(Inverse& inverse) {
  for (Inverse::Step& step : inverse.steps_) {
    if (step.old_class != 0) pool_.free(step.old_entry.release(), std::exchange(step.old_class, 0));
  }
}

void Keyspace::undo(Inverse&& inverse) {
  // Even if the record changed nothing: a snapshot cut after it contains a record that is gone.
  if (observer_ != nullptr) observer_->undoing();
  take_back(std::move(inverse));
}

void Keyspace::take_back(Inverse&& inverse) {
  for (base::LongLoop loop; !inverse.steps_.empty(); inverse.steps_.pop_back(), loop.step()) {
    Inverse::Step& step = inverse.steps_.back();
    const Entry* restored = undo_step(step);
    if (restored != nullptr && observer_ != nullptr) {
      observer_->entry_returns(database_table(step.database), step.prefix, *restored);
    }
  }
  if (tombstones_ != nullptr) tombstones_->undo(inverse.marks_);
  inverse.memory_bytes_ = inverse.replaced_bytes_ = 0;
  inverse.marks_ = 0;
}

const Entry* Keyspace::undo_step(Inverse::Step& step) {
  Table& table = database_table(step.database);
  if (step.old_entry != nullptr && EntryAccess::is_large(*step.old_entry) &&
      EntryAccess::large(*step.old_entry) == nullptr) {
    EntryAccess::share_large(*step.old_entry, *step.entry);
  }
  const Entry* old_entry = step.old_entry.get();
  switch (step.kind) {
    case Inverse::StepKind::kInsert: {
      const EntryPtr removed = table.remove(step.prefix, step.entry->key());
      CHECK(removed.get() == step.entry);
      break;
    }
    case Inverse::StepKind::kReplace: {
      const EntryPtr replaced = table.exchange(step.prefix, std::move(step.old_entry));
      CHECK(replaced.get() == step.entry);
      return old_entry;
    }
    case Inverse::StepKind::kRemove: {
      const bool inserted = table.insert(step.prefix, std::move(step.old_entry));
      CHECK(inserted);
      return old_entry;
    }
    case Inverse::StepKind::kSplice:
    case Inverse::StepKind::kEdit:
    case Inverse::StepKind::kChange: {
      const LargeString::Undo& splice = step.aside->splice;
      table.begin_change(step.prefix, *step.entry);
      LargeValue& value = EntryAccess::writable_large(*step.entry);
      if (step.kind == Inverse::StepKind::kSplice) {
        static_cast<LargeString&>(value).splice(splice.offset, splice.bytes, splice.length);
      } else if (step.kind == Inverse::StepKind::kEdit) {
        static_cast<LargeString&>(value).replace({splice.offset, splice.length, splice.bytes});
      } else {
        static_cast<CompoundValue&>(value).undo(step.aside->change);
      }
      EntryAccess::restamp(*step.entry, step.aside->stamp, step.aside->raw);
      table.end_change(step.prefix, *step.entry);
      return step.entry;
    }
    case Inverse::StepKind::kSwap:
      databases_[step.database].swap(databases_[step.other_database]);
      break;
    case Inverse::StepKind::kFlush:
      CHECK_EQ(table.size(), 0u);
      databases_[step.database] = std::move(step.aside->table);
      break;
  }
  return nullptr;
}

size_t Keyspace::keys_of_clients() const {
  size_t keys = 0;
  for (int database = 0; database < kDatabaseCount; ++database) keys += size(database);
  return keys;
}

bool Keyspace::has_functions() const { return find(kSystemDatabase, kFunctionsKey) != nullptr; }

size_t Keyspace::size(int database) const { return database_table(database).size(); }

size_t Keyspace::expires(int database) const { return database_table(database).expiries().size(); }

int64_t Keyspace::average_ttl_ms(int database, int64_t now_ms) const {
  return database_table(database).expiries().average_ttl_ms(now_ms);
}

size_t Keyspace::live_bytes() const {
  size_t bytes = 0;
  for (size_t i = 0; i < kDatabaseCount; ++i) bytes += databases_[i]->memory_bytes();
  return bytes;
}

size_t Keyspace::kept_bytes() const {
  return live_bytes() + databases_[kSystemDatabase]->memory_bytes() +
         (tombstones_ == nullptr ? 0 : tombstones_->memory_bytes());
}

size_t Keyspace::memory_bytes() const {
  size_t bytes = kept_bytes();
  for (size_t i = kFirstBaseTable; i < kTableCount; ++i) {
    if (databases_[i]->size() != 0) bytes += databases_[i]->memory_bytes();
  }
  for (const auto& table : graveyard_->tables) bytes += table->memory_bytes();
  return bytes;
}

size_t Keyspace::snapshot_limit_bytes() const {
  size_t bytes = memory_bytes();
  for (const auto& table : databases_) bytes += table->unpacked_bytes();
  return bytes;
}

Digest Keyspace::digest() const {
  Digest digest = 0;
  for (size_t database = 0; database < kTableCount; ++database) {
    const Table& table = *databases_[database];
    digest += database_digest(database, table.digest(), table.size());
  }
  return digest;
}

Digest Keyspace::partition_digest(int database, size_t partition) const {
  return database_table(database).partition_digest(partition);
}

uint64_t Keyspace::scan(int database, uint64_t cursor, size_t count,
                        const std::function<void(const Entry&)>& visit) const {
  if (cursor > UINT32_MAX) return 0;
  size_t visited = 0;
  base::LongLoop loop;
  HashPrefix last = 0;
  uint64_t next = 0;
  database_table(database).visit_from(static_cast<HashPrefix>(cursor),
                                      [&](HashPrefix prefix, const Entry& entry) {
                                        if (visited >= count && visited > 0 && prefix != last) {
                                          next = uint64_t{last} + 1;
                                          return false;
                                        }
                                        visit(entry);
                                        loop.step();
                                        ++visited;
                                        last = prefix;
                                        return true;
                                      });
  return next;
}

void Keyspace::for_each(int database, const std::function<void(const Entry&)>& visit) const {
  base::LongLoop loop;
  database_table(database).visit_from(0, [&](HashPrefix, const Entry& entry) {
    visit(entry);
    loop.step();
    return true;
  });
}

const Entry* Keyspace::random_entry(int database, uint64_t random) const {
  const Table& table = database_table(database);
  if (table.size() == 0) return nullptr;
  __extension__ using Wide = unsigned __int128;
  return &table.at_rank(static_cast<size_t>((Wide{random} * table.size()) >> 64));
}

const Entry* Keyspace::next_to_expire(int database) const {
  return database_table(database).expiries().first();
}

bool Keyspace::has_type(int database, ValueType type) const {
  return size(database) != 0 && database_table(database).value_sizes().has(type);
}

size_t Keyspace::hashes_with_expiring_fields(int database) const {
  return database_table(database).field_expiries().size();
}

const Entry* Keyspace::next_with_expiring_field(int database) const {
  return database_table(database).field_expiries().first();
}

size_t Keyspace::unreclaimed() const {
  size_t count = dropped_->size();
  for (const auto& table : graveyard_->tables) count += table->size();
  return count;
}

size_t Keyspace::unreclaimed_bytes() const {
  size_t bytes = dropped_->memory_bytes();
  for (const auto& table : graveyard_->tables) bytes += table->memory_bytes();
  return bytes;
}

bool Keyspace::reclaim(size_t max_entries) {
  auto& tables = graveyard_->tables;
  size_t freed = 0;
  while (!tables.empty() && freed < max_entries) {
    freed += tables.back()->release(max_entries - freed);
    if (tables.back()->size() == 0) tables.pop_back();
  }
  return dropped_->free(max_entries - std::min(freed, max_entries)) || !tables.empty();
}

// --- Hash fields that expire.

uint64_t Keyspace::entry_digest(const Entry& entry) const {
  return EntryAccess::hash(entry, hash_seed_);
}

EntryPtr Keyspace::copy_without_due_fields(const Entry& hash, ExpiryMs until_ms) const {
  Collection::Reference rest =
      EntryAccess::is_large(hash)
          ? Collection::Reference(
                static_cast<Collection*>(EntryAccess::large(hash)->clone().release()))
          : Collection::create(hash.type(), hash_seed_, EntryAccess::inline_value(hash));
  rest->change(encode_due_fields({until_ms}), nullptr);
  EntryPtr copy = EntryAccess::make_collection(
      {hash.key(), hash.type(), hash.raw(), hash.expiry_ms(), hash.stamp()}, std::move(rest));
  copy->set_access_bits(hash.access_bits());
  return copy;
}

uint64_t Keyspace::count_taken_as_due(const Entry& hash, std::string_view change) {
  if (static_cast<CollectionChange>(change.front()) != CollectionChange::kTakeDue) return 0;
  change.remove_prefix(1);
  DueFields due;
  return parse_due_fields(change, due) ? hash.count_due_fields(due) : 0;
}

}  // namespace kvorum::storage
