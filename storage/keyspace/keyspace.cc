#include "storage/keyspace/keyspace.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"
#include "base/freed_pages.h"
#include "base/long_work.h"
#include "storage/keyspace/entry_access.h"
#include "storage/keyspace/script_keys.h"
#include "storage/keyspace/table.h"
#include "storage/keyspace/tombstones.h"
#include "storage/values/collection.h"
#include "storage/values/digest.h"

namespace kvorum::storage {

Keyspace::Keyspace(uint64_t hash_seed)
    : hash_seed_(hash_seed), dropped_(std::make_shared<DroppedTrees>()), tables_(hash_seed) {}

Keyspace::~Keyspace() = default;

inline HashPrefix Keyspace::hash_prefix(std::string_view key) const {
  return static_cast<HashPrefix>(hash_key(key, hash_seed_) >> 32);
}

HashPrefix Keyspace::prefix_of(std::string_view key) const { return hash_prefix(key); }

std::shared_ptr<const Table> Keyspace::table(int database) const { return tables_.at(database); }

std::vector<int> Keyspace::tables() const {
  std::vector<int> tables = databases();
  for (int table = kSystemDatabase; table < kEndOfTables; ++table) tables.push_back(table);
  return tables;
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

void Keyspace::set_backlog(int database, std::shared_ptr<KeysToIndex> backlog) {
  writable_table(database).set_backlog(std::move(backlog));
}

const KeysToIndex* Keyspace::backlog(int database) const {
  return database_table(database).backlog();
}

void Keyspace::reserve(int database, size_t size) { writable_table(database).reserve(size); }

bool Keyspace::load(int database, EntryPtr entry) {
  Table& table = writable_table(database);
  const HashPrefix prefix = hash_prefix(entry->key());
  access_clock_.created(*entry);
  return table.insert(prefix, std::move(entry));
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

void Keyspace::apply_record(std::string_view payload, Stamp stamp, Inverse& inverse) {
  Effect effect;
  // An effect counts as the elements that it may have.
  for (base::LongLoop loop; !payload.empty(); loop.step(1 + effect.value.size() / 16)) {
    CHECK(decode_effect(payload, effect)) << "a record that does not decode reached the keyspace";
    apply(effect, stamp, inverse);
  }
}

void Keyspace::apply_committed(std::string_view payload, Stamp stamp) {
  base::release_freed_pages_before_copy(payload.size());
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
  inverse.memory_bytes_ = 0;
  inverse.marks_ = 0;
}

const Entry* Keyspace::undo_step(Inverse::Step& step) {
  Table& table = writable_table(step.database);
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
        static_cast<LargeString&>(value).undo_replace(splice.bytes);
      } else if (step.aside->rows != nullptr) {
        static_cast<Collection&>(value).put_range_back(
            static_cast<const Collection&>(*step.aside->rows), step.aside->change);
      } else {
        static_cast<CompoundValue&>(value).undo(step.aside->change);
      }
      EntryAccess::restamp(*step.entry, step.aside->stamp, step.aside->raw);
      table.end_change(step.prefix, *step.entry);
      return step.entry;
    }
    case Inverse::StepKind::kSwap:
      tables_.swap(step.database, static_cast<int>(step.prefix));
      break;
    case Inverse::StepKind::kFlush:
      CHECK_EQ(table.size(), 0u);
      tables_.writable(step.database) = std::move(step.aside->table);
      break;
  }
  return nullptr;
}

size_t Keyspace::keys_of_clients() const {
  size_t keys = 0;
  for (const int database : databases()) keys += size(database);
  return keys;
}

bool Keyspace::has_functions() const { return find(kSystemDatabase, kFunctionsKey) != nullptr; }

size_t Keyspace::size(int database) const { return database_table(database).size(); }

size_t Keyspace::expires(int database) const { return database_table(database).expiries().size(); }

int64_t Keyspace::average_ttl_ms(int database, int64_t now_ms) const {
  return database_table(database).expiries().average_ttl_ms(now_ms);
}

size_t Keyspace::table_bytes(int database) const { return database_table(database).memory_bytes(); }

size_t Keyspace::live_bytes() const { return tables_.databases_bytes() + index_bytes_; }

size_t Keyspace::kept_bytes() const {
  return live_bytes() + table_bytes(kSystemDatabase) +
         (tombstones_ == nullptr ? 0 : tombstones_->memory_bytes());
}

size_t Keyspace::memory_bytes() const {
  size_t bytes = kept_bytes();
  for (int table = kFirstBaseTable; table < kEndOfTables; ++table) {
    if (size(table) != 0) bytes += table_bytes(table);
  }
  for (const auto& table : tables_.graveyard()) bytes += table->memory_bytes();
  return bytes;
}

size_t Keyspace::snapshot_limit_bytes() const {
  size_t bytes = memory_bytes() - index_bytes_;
  for (const int database : databases()) bytes += database_table(database).unpacked_bytes();
  return bytes;
}

Digest Keyspace::digest() const {
  Digest digest = 0;
  for (const int database : tables()) {
    const Table& table = database_table(database);
    digest += database_digest(number_in_digest(database), table.digest(), table.size());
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
  for (const auto& table : tables_.graveyard()) count += table->size();
  return count;
}

size_t Keyspace::unreclaimed_bytes() const {
  size_t bytes = dropped_->memory_bytes();
  for (const auto& table : tables_.graveyard()) bytes += table->memory_bytes();
  return bytes;
}

bool Keyspace::reclaim(size_t max_entries) {
  auto& tables = tables_.graveyard();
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

EntryPtr Keyspace::copy_of(const Entry& entry) {
  return EntryAccess::make_sharing(entry, entry.key(), entry.expiry_ms(), entry.stamp());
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

}  // namespace kvorum::storage
