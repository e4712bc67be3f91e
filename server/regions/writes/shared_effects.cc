#include "server/regions/writes/shared_effects.h"

#include <array>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/keys/key_access.h"
#include "storage/regions/change_values.h"
#include "storage/regions/whole_value.h"

namespace kvorum::server {

using storage::ChangeKind;
using storage::CollectionChange;
using storage::Effect;
using storage::EffectKind;
using storage::Entry;
using storage::ValueType;

namespace {

constexpr std::string_view kNoSharedFieldExpiry =
    "ERR hash fields cannot expire in a shared database: use a database that has a home region";
constexpr std::string_view kNoSharedPositions =
    "ERR a change by position is not possible in a shared database, as other regions may move the "
    "positions: use a database that has a home region";
constexpr std::string_view kNoSharedSwap =
    "ERR a shared database cannot be swapped: that takes two databases whose home is this region";
constexpr std::string_view kSharedStringTooLong =
    "ERR a string in a shared database cannot be longer than 512 MiB";
constexpr std::string_view kSharedFlushTooLong =
    "ERR a shared database is flushed key by key, and its keys would be larger than "
    "max-record-bytes: delete them in parts, with SCAN and DEL";

// What a delete takes in a record besides its key, with its place in the note.
constexpr uint64_t kSharedDeleteBytes = 16;

std::string_view cannot_be_shared(ValueType type) {
  static const auto kErrors = [] {
    std::array<std::string, storage::kValueTypeCount> errors;
    for (size_t number = 0; number < errors.size(); ++number) {
      errors[number] =
          base::concat("ERR a shared database cannot hold ", storage::kTypeTable[number]->plural,
                       ": use a database that has a home region");
    }
    return errors;
  }();
  return kErrors[static_cast<size_t>(type)];
}

std::string_view share_set(const Effect& effect, EffectOutlets outlets) {
  if (!type_row(effect.type).sharable) return cannot_be_shared(effect.type);
  if (effect.type == ValueType::kString && effect.value.size() > storage::kMaxSharedStringBytes) {
    return kSharedStringTooLong;
  }
  if (effect.type == ValueType::kHash &&
      storage::any_row_expires(effect.value, storage::RowTail::kValue)) {
    return kNoSharedFieldExpiry;
  }
  outlets.shared({.kind = ChangeKind::kOverwrite, .effect = effect});
  return {};
}

std::string_view share_elements(const Effect& effect, EffectOutlets outlets) {
  if (!type_row(effect.type).sharable) return cannot_be_shared(effect.type);
  const CollectionChange kind = storage::kind_of_change(effect.value);
  if (kind == CollectionChange::kExchange) return kNoSharedPositions;
  if (kind != CollectionChange::kPut && kind != CollectionChange::kTake) {
    return kNoSharedFieldExpiry;
  }
  if (kind == CollectionChange::kPut && effect.type == ValueType::kHash &&
      storage::any_row_expires(effect.value.substr(1), storage::RowTail::kValue)) {
    return kNoSharedFieldExpiry;
  }
  outlets.shared({.kind = ChangeKind::kElements, .effect = effect});
  return {};
}

// A rename, move or copy. Other nodes announce its set as `restore`: an effect cannot name theirs.
std::string_view share_carried_key(const Effect& effect, const storage::Keyspace& keyspace,
                                   const RegionStatus& regions, uint64_t room_bytes,
                                   EffectOutlets outlets) {
  const storage::EffectTarget to{
      .database = effect.kind == EffectKind::kRename ? effect.database : effect.other_database,
      .key = effect.kind == EffectKind::kMove ? effect.key : effect.other_key};
  const Entry* entry = keyspace.find(effect.database, effect.key);
  if (entry == nullptr || (to.database == effect.database && to.key == effect.key)) return {};
  if (!type_row(entry->type()).sharable) return cannot_be_shared(entry->type());
  if (entry->value_bytes() > room_bytes) return kRecordTooLong;
  std::string rows;
  Effect set = storage::set_of_whole_value(*entry, to, rows);
  set.event = storage::CollectionEvent::kRestore;
  if (!regions.is_shared(to.database)) {
    outlets.at_home(set);
  } else if (const std::string_view error = share_set(set, outlets); !error.empty()) {
    return error;
  }
  if (effect.kind == EffectKind::kCopy) return {};
  const Effect removal{.kind = EffectKind::kDelete, .database = effect.database, .key = effect.key};
  regions.is_shared(effect.database)
      ? outlets.shared({.kind = ChangeKind::kOverwrite, .effect = removal})
      : outlets.at_home(removal);
  return {};
}

// Calls `visit` with the names of some keys at a time, until it returns false. It may delete them.
void scan_shared_keys(const storage::Keyspace& keyspace, int database,
                      absl::FunctionRef<bool(const std::vector<std::string>&)> visit) {
  constexpr size_t kKeysAtOnce = 256;
  std::vector<std::string> keys;
  uint64_t cursor = 0;
  do {
    keys.clear();
    cursor = keyspace.scan(database, cursor, kKeysAtOnce, [&keys](const Entry& entry) {
      keys.push_back(base::copy_of_long(entry.key()));
    });
    base::keep_alive();
  } while (visit(keys) && cursor != 0);
}

std::string_view share_flush(int flushed, const storage::Keyspace& keyspace,
                             const RegionStatus& regions, uint64_t room_bytes,
                             EffectOutlets outlets) {
  std::vector<int> shared, homed;
  uint64_t bytes = 0;
  for (int database = 0; database < storage::kLowDatabases; ++database) {
    if (flushed != database && flushed != storage::kAllDatabases) continue;
    if (keyspace.size(database) == 0) continue;
    (regions.is_shared(database) ? shared : homed).push_back(database);
    if (regions.is_shared(database)) bytes += keyspace.size(database) * kSharedDeleteBytes;
  }
  // Measure first: to take a record back is as much work as to make it.
  for (const int database : shared) {
    scan_shared_keys(keyspace, database, [&](const std::vector<std::string>& keys) {
      for (const std::string& key : keys) bytes += key.size();
      return bytes <= room_bytes;
    });
  }
  if (bytes > room_bytes) return kSharedFlushTooLong;
  for (const int database : homed) {
    outlets.at_home({.kind = EffectKind::kFlush, .database = database});
  }
  for (const int database : shared) {
    scan_shared_keys(keyspace, database, [&](const std::vector<std::string>& keys) {
      for (const std::string& key : keys) {
        outlets.shared({.kind = ChangeKind::kOverwrite,
                        .effect = {.kind = EffectKind::kDelete, .database = database, .key = key}});
      }
      return true;
    });
  }
  return {};
}

}  // namespace

std::string_view refusal_in_shared_database(const Command& command) {
  // The command inside a ONCE is judged by itself.
  if (command.flags & (command_flag::kSharable | command_flag::kGivesRequestId)) return {};
  thread_local std::map<std::string, std::string, std::less<>> refusals;
  const auto known = refusals.find(command.name);
  if (known != refusals.end()) return known->second;
  return refusals[std::string(command.name)] =
             base::concat("ERR '", command.name,
                          "' is not possible in a shared database, as writes of several regions "
                          "could not be merged: use a database that has a home region");
}

std::string_view share_effect(const Effect& effect, const storage::Keyspace& keyspace,
                              const RegionStatus& regions, uint64_t room_bytes,
                              EffectOutlets outlets) {
  switch (effect.kind) {
    case EffectKind::kSet:
      return share_set(effect, outlets);
    case EffectKind::kDelete:
      outlets.shared({.kind = ChangeKind::kOverwrite, .effect = effect});
      return {};
    case EffectKind::kSetExpiry:
      outlets.shared({.kind = ChangeKind::kExpiry, .effect = effect});
      return {};
    case EffectKind::kChange:
      return share_elements(effect, outlets);
    case EffectKind::kRename:
    case EffectKind::kMove:
    case EffectKind::kCopy:
      return share_carried_key(effect, keyspace, regions, room_bytes, outlets);
    case EffectKind::kFlush:
      return share_flush(effect.database, keyspace, regions, room_bytes, outlets);
    case EffectKind::kSwapDatabases:
      return kNoSharedSwap;
    case EffectKind::kSplice:
      return kNoSharedPositions;
    case EffectKind::kMerge:
    case EffectKind::kForgetTombstones:
    case EffectKind::kRegionNote:
      break;
  }
  CHECK(false) << "effect kind " << static_cast<int>(effect.kind) << " names no database";
  return {};
}

}  // namespace kvorum::server
