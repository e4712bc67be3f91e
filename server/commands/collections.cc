#include "server/commands/collections.h"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/long_work.h"
#include "server/commands/scan_options.h"
#include "server/commands/shared_writes.h"
#include "server/commands/sorted_set/rank_span.h"
#include "server/commands/string_changes.h"
#include "server/commands/value_names.h"
#include "server/engine/arguments.h"
#include "server/engine/keys/effect_events.h"
#include "server/engine/node.h"
#include "server/engine/options/keyspace_events.h"
#include "storage/regions/change_values.h"

namespace kvorum::server {

using storage::ChangeKind;
using storage::Elements;
using storage::Entry;
using storage::Row;
using storage::ValueType;

bool refuse_too_large(CommandContext& context, uint64_t value_bytes, uint64_t record_bytes,
                      uint64_t inserted_rows) {
  constexpr uint64_t kMaxValueBytes = uint64_t{3} << 30;
  if (value_bytes > kMaxValueBytes) context.keys.refuse("ERR the value would be larger than 3 GiB");
  if (record_bytes > context.keys.room_in_record()) context.keys.refuse(kRecordTooLong);
  if (context.keys.refused()) return true;
  if (record_bytes <= base::kStretchBytes / 4) return false;
  // A leaf moves to a larger block whenever it has grown by about a quarter, and the old page stays
  // in use until it is defragmented. A row moves at most one leaf, and only old leaves count.
  const uint64_t old_bytes = value_bytes - std::min(value_bytes, record_bytes);
  const uint64_t moved_bytes =
      std::min({4 * record_bytes, inserted_rows * storage::Tree::kLeafBytes, old_bytes});
  // The rows are held three times: in the record, the value and the undo.
  return !context.keys.has_room(3 * record_bytes + moved_bytes);
}

bool refuse_long_removal(CommandContext& context, uint64_t record_bytes) {
  if (record_bytes > context.keys.room_for_removal()) context.keys.refuse(kRecordTooLong);
  // The undo takes the place of what goes.
  return context.keys.refused() || (record_bytes > base::kStretchBytes / 4 &&
                                    !context.keys.has_room(record_bytes, /*to_remove=*/true));
}

bool must_log_range(const CommandContext& context, uint64_t bytes) {
  // Other regions may have other elements there, so a shared database needs the names.
  const uint64_t open = context.node.log().open_bytes();
  return open + bytes > (open + context.keys.room_in_record()) / 4 && !context.keys.shared();
}

Elements elements_of(const CommandContext& context, const Entry* entry, ValueType type) {
  const uint64_t seed = context.node.keyspace().hash_seed();
  return entry == nullptr ? storage::inline_elements(type, seed, {}) : entry->elements(seed);
}

storage::ElementsByName elements_by_name(const CommandContext& context, const Entry* entry,
                                         ValueType type) {
  const uint64_t seed = context.node.keyspace().hash_seed();
  return entry == nullptr ? storage::inline_elements(type, seed, {})
                          : entry->elements_by_name(seed);
}

int64_t for_each_named(const storage::ElementsByName& elements, resp::Arguments names, bool present,
                       absl::FunctionRef<void(std::string_view)> visit) {
  if (names.size() == 1) {
    if (elements.find(names[0]).at_end() == present) return 0;
    visit(names[0]);
    return 1;
  }
  absl::flat_hash_set<std::string_view> seen;
  seen.reserve(names.size());
  auto next = names.begin();
  elements.find_each(names, [&](const Elements::Place& place) {
    const std::string_view name = *next++;
    if (place.at_end() != present && seen.insert(name).second) visit(name);
    return true;
  });
  return static_cast<int64_t>(seen.size());
}

void EncodingLimits::add(const Row& row, ValueType type) {
  longest_ = std::max({longest_, row.name.size(), row.value.size()});
  int64_t integer = 0;
  if (type == ValueType::kSet && all_integers_) all_integers_ = parse_integer(row.name, integer);
}

bool EncodingLimits::exceeded(const CommandContext& context, ValueType type, uint64_t size) const {
  if (type == ValueType::kList) return false;
  const Options& options = context.node.options().values();
  if (type == ValueType::kSet) {
    return !all_integers_ || size > static_cast<uint64_t>(options.set_max_intset_entries);
  }
  const bool hash = type == ValueType::kHash;
  const int64_t value = hash ? options.hash_max_listpack_value : options.zset_max_listpack_value;
  const int64_t entries =
      hash ? options.hash_max_listpack_entries : options.zset_max_listpack_entries;
  return longest_ > static_cast<uint64_t>(value) || size > static_cast<uint64_t>(entries);
}

bool drops_signs_of_zeros(ValueType type, bool outgrown) {
  return type == ValueType::kSortedSet && !outgrown;
}

void CollectionEdit::put(const Row& row, bool added) {
  if (change_.empty()) storage::begin_put(change_);
  storage::append_row(row, storage::row_tail(type_), change_);
  if (added) ++added_;
  limits_.add(row, type_);
}

void CollectionEdit::expect_names(resp::Arguments names) {
  constexpr size_t kLengthBytes = 4;
  size_t bytes = 1;
  for (const std::string_view name : names) bytes += kLengthBytes + name.size();
  change_.reserve(bytes);
}

void CollectionEdit::take(std::string_view name) {
  if (change_.empty()) storage::begin_take(change_);
  // The names of a whole range could take as much memory as the data.
  if (change_.size() > base::kStretchBytes && refuse_long_removal(context_, change_.size())) return;
  storage::append_row({.name = name}, storage::RowTail::kNothing, change_);
}

void CollectionEdit::take_range(uint64_t rank, uint64_t count) {
  const Elements members = elements_of(context_, entry_, type_);
  const auto visit = [&](const auto& each) {
    visit_span(members, {rank, rank + count}, /*reverse=*/false, each);
  };
  if (count != 0 && must_log_range(context_, entry_->value_bytes())) {
    uint64_t bytes = 0;
    visit([&bytes](const storage::Row& member) { bytes += 1 + member.name.size(); });
    if (must_log_range(context_, bytes)) {
      change_ = storage::encode_taken_range(rank, count);
      return;
    }
  }
  visit([this](const storage::Row& member) { take(member.name); });
}

void CollectionEdit::take_equal(const storage::EqualElements& equal) {
  change_ = storage::encode_equal_elements(equal);
}

void CollectionEdit::expire(std::string_view name, storage::ExpiryMs expiry_ms) {
  if (change_.empty()) storage::begin_expire(expiry_ms, change_);
  storage::append_row({.name = name}, storage::RowTail::kNothing, change_);
  expiry_bytes_ += sizeof(expiry_ms) + 1;
}

void CollectionEdit::exchange(uint64_t rank, uint64_t removed) {
  storage::begin_exchange(rank, removed, change_);
}

void CollectionEdit::push(std::string_view element) {
  storage::append_row({.name = element}, storage::RowTail::kNothing, change_);
}

bool CollectionEdit::outgrows() const {
  if (entry_ != nullptr && entry_->raw()) return true;
  // Where nothing is added, a longer value may still take the place of another.
  const uint64_t size = added_ == 0 ? 0 : elements_of(context_, entry_, type_).size() + added_;
  return limits_.exceeded(context_, type_, size);
}

// A few names can remove or replace very long rows, which the undo then holds.
bool CollectionEdit::undo_fits(bool takes) const {
  if (!context_.keys.guards_memory() || entry_ == nullptr) return true;
  const uint64_t value_bytes = entry_->value_bytes();
  if (value_bytes < storage::Collection::kLongUndoBytes) return true;
  // A leaf of the tree gives no memory back before about half of its rows have gone.
  const uint64_t bytes =
      std::min(entry_->as<storage::Collection>().long_undo_bytes(change_), value_bytes / 2);
  return bytes == 0 || context_.keys.has_room(bytes, /*to_remove=*/takes);
}

void CollectionEdit::make(storage::CollectionEvent event) {
  if (change_.empty()) return;
  if (context_.keys.shared()) [[unlikely]]
    return make_shared(event, ChangeKind::kElements);
  // A collection that is at the limit can still shrink.
  const bool takes = storage::only_takes(change_);
  const uint64_t bytes = entry_ == nullptr || takes ? 0 : entry_->value_bytes();
  if (takes ? refuse_long_removal(context_, change_.size())
            : refuse_too_large(context_, bytes + expiry_bytes_ + change_.size(), change_.size(),
                               added_)) {
    return;
  }
  if (!undo_fits(takes)) return;
  const bool outgrown = outgrows();
  if (!takes && drops_signs_of_zeros(type_, outgrown)) {
    storage::clear_signs_of_zeros(change_, 1);  // behind the kind of the change
  }
  context_.keys.change_collection({.kind = storage::EffectKind::kChange,
                                   .database = context_.session.database,
                                   .type = type_,
                                   .raw = outgrown,
                                   .event = event,
                                   .key = key_,
                                   .value = change_});
}

void CollectionEdit::share_names(storage::CollectionEvent event, resp::Arguments names) {
  std::string meant;
  event == storage::CollectionEvent::kSetAdd ? storage::begin_put(meant)
                                             : storage::begin_take(meant);
  absl::flat_hash_set<std::string_view> seen;
  base::LongLoop loop;
  for (const std::string_view name : names) {
    loop.step_over(name.size());
    if (names.size() > 1 && !seen.insert(name).second) continue;
    storage::append_row({.name = name}, storage::RowTail::kNothing, meant);
  }
  make_shared(event, ChangeKind::kElements, meant);
}

void CollectionEdit::make_shared(storage::CollectionEvent event, ChangeKind kind,
                                 std::string& meant) {
  KeyAccess& keys = context_.keys;
  const bool shrinks = kind == ChangeKind::kRemoveLeft || kind == ChangeKind::kRemoveRight ||
                       storage::kind_of_change(meant) == storage::CollectionChange::kTake;
  const uint64_t bytes = entry_ == nullptr || shrinks ? 0 : entry_->value_bytes();
  const uint64_t value_bytes = bytes + std::max(meant.size(), change_.size());
  if (refuse_too_large(context_, value_bytes, meant.size(), added_)) return;
  const bool outgrown = outgrows();
  if (!shrinks && drops_signs_of_zeros(type_, outgrown)) {
    storage::clear_signs_of_zeros(meant, 1);
  }
  storage::Effect effect{.kind = storage::EffectKind::kChange,
                         .database = context_.session.database,
                         .type = type_,
                         .raw = outgrown,
                         .event = event,
                         .key = key_,
                         .value = meant};
  if (kind == ChangeKind::kElements) {
    keys.change(effect);  // which refuses what cannot be shared
  } else {
    keys.change_shared({.kind = kind, .effect = effect});
  }
  Publications& events = context_.node.publications();
  if (change_.empty() || keys.refused() || !events.wants_events()) return;
  effect.value = change_;
  notify_change(events, effect, entry_);  // it only asks whether there was an entry
  if (shrinks && keys.keyspace().find(effect.database, key_) == nullptr) {
    keys.notify('g', "del", key_, effect.database);
  }
}

void NewCollection::add(const Row& row) {
  if (refuse_too_large(context_, rows_.size(), rows_.size())) return;
  storage::append_row(row, storage::row_tail(type_), rows_);
  ++size_;
  limits_.add(row, type_);
}

void NewCollection::store(std::string_view key, storage::CollectionEvent event) {
  const int database = context_.session.database;
  const HeldType before = held_type(context_.keys.lookup(key, Lookup::kWrite));
  if (size_ == 0) {
    return before ? delete_key(context_, key) : share_delete_of_missing(context_, key);
  }
  if (refuse_too_large(context_, rows_.size(), rows_.size())) return;
  const bool outgrown = limits_.exceeded(context_, type_, size_);
  if (drops_signs_of_zeros(type_, outgrown)) storage::clear_signs_of_zeros(rows_, 0);
  context_.keys.change({.kind = storage::EffectKind::kSet,
                        .database = database,
                        .type = type_,
                        .raw = outgrown,
                        .event = event,
                        .key = key,
                        .value = rows_});
  if (!before) context_.keys.notify('n', "new", key, database);
  notify_overwritten(context_.node.publications(), before, type_, key, database);
  context_.keys.notify(event_class(type_), event_name(event), key, database);
}

void reply_size(CommandContext& context, ValueType type) {
  const Entry* entry = nullptr;
  if (!find_collection(context, type, Lookup::kRead, entry)) return;
  context.reply.integer(static_cast<int64_t>(elements_of(context, entry, type).size()));
}

void remove_named(CommandContext& context, ValueType type, storage::CollectionEvent event) {
  const Entry* entry = nullptr;
  if (!find_collection(context, type, Lookup::kWrite, entry)) return;
  const resp::Arguments names = context.arguments.subspan(2);
  const auto elements = elements_by_name(context, entry, type);
  CollectionEdit edit(context, context.arguments[1], entry, type);
  if (names.size() > 1) edit.expect_names(names);
  const int64_t removed = for_each_named(elements, names, /*present=*/true,
                                         [&edit](std::string_view name) { edit.take(name); });
  edit.make_naming(event, names);
  context.reply.integer(removed);
}

void scan_elements(CommandContext& context, ValueType type) {
  uint64_t cursor = 0;
  if (!read_cursor(context, context.arguments[2], cursor)) return;
  const Entry* entry = lookup_collection(context, Lookup::kRead);
  if (refuse_other_type(context, entry, type)) return;
  ScanOptions options;
  if (entry != nullptr && !read_scan_options(context, 3, options)) return;

  std::vector<Row> found;
  base::LongLoop loop;
  const auto visit = [&](const Row& row) {
    loop.step_over(row.name.size());
    if (options.matches(row.name)) context.keys.append(found, row);
  };
  uint64_t next = 0;
  // A set can become small while it is scanned. Then its cursor goes on, and repeats nothing.
  const bool small =
      entry == nullptr || !entry->raw() || (cursor == 0 && is_listpack_set(context, *entry));
  if (!small) {
    next = elements_by_name(context, entry, type)
               .scan(cursor, static_cast<size_t>(options.count), visit);
  } else {
    const Elements elements = elements_of(context, entry, type);
    for (auto place = elements.begin(); !place.at_end(); place.next()) visit(place.row());
  }
  context.reply.array(2);
  context.reply.bulk(std::to_string(next));
  const bool names_only = type == ValueType::kSet || options.names_only;
  context.reply.array(names_only ? found.size() : 2 * found.size());
  std::array<char, resp::kRealBytes> score;
  for (const Row& row : found) {
    loop.step();
    context.reply.bulk(row.name);
    if (names_only) continue;
    if (type == ValueType::kHash) context.reply.bulk(row.value);
    if (type == ValueType::kSortedSet) context.reply.bulk(resp::print_real(row.score, score));
  }
}

}  // namespace kvorum::server
