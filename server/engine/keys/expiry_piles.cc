#include "server/engine/keys/expiry_piles.h"

#include "base/text.h"
#include "server/engine/command/named_keys.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/search/indexes.h"

namespace kvorum::server {

bool ExpiryPiles::delay(const Session& session, const Command& command, resp::Arguments arguments) {
  // Waiting is of use only where slices are removed, or will be after a commit.
  if (!task_.may_write({.despite_uncommitted = true})) return false;

  int database = session.database;
  if (!(command.flags & command_flag::kExec)) return meets_pile_in(database, command, arguments);
  for (const QueuedCommand& queued : session.multi.queued) {
    database = database_selected_by(*queued.command, queued.arguments, task_.options.databases)
                   .value_or(database);
    if (meets_pile_in(database, *queued.command, queued.arguments)) return true;
  }
  return false;
}

template <class Arguments>
bool ExpiryPiles::meets_pile_in(int database, const Command& command, const Arguments& arguments) {
  if (task_.changes.hides_due(database)) return false;  // no slice would come
  if (command.flags & (command_flag::kRandomKey | command_flag::kUsesIndex)) {
    // No slice takes what only an unconfirmed clock calls expired.
    if (task_.features.regions.doubt.due_ms != INT64_MAX) return false;
    const bool draws = (command.flags & command_flag::kRandomKey) != 0;
    if (!(draws ? mostly_expired(database) : many_are_due(arguments[1]))) return false;
    if (take_slice()) expiry_.expire_some();
    return true;
  }
  // A script cannot wait once it runs, and may do anything with its keys.
  if (!(command.flags & (command_flag::kWholeHash | command_flag::kScript))) return false;
  const storage::Entry* first = task_.keyspace().next_with_expiring_field(database);
  if (first == nullptr || !expiry_.anything_due(*first)) return false;
  const storage::Entry* piled = nullptr;
  for_each_key(command, arguments, [&](std::string_view key) {
    const storage::Entry* entry = task_.keyspace().find(database, key);
    if (entry != nullptr && expiry_.has_pile(*entry)) piled = entry;
  });
  if (piled == nullptr) return false;
  // Active expiry takes the oldest fields first, and may be far from getting to these.
  if (take_slice()) expiry_.expire_slice_of(database, *piled);
  return true;
}

// RANDOMKEY deletes each expired key that it draws. Several of the sample have to be alive: among
// thousands of attempts, a single one would be found by luck.
bool ExpiryPiles::mostly_expired(int database) {
  constexpr size_t kFewKeys = 256;
  constexpr int kSample = 64, kAliveInSample = 4;
  const storage::Keyspace& keyspace = task_.keyspace();
  if (keyspace.expires(database) + keyspace.hashes_with_expiring_fields(database) <= kFewKeys) {
    return false;
  }
  int alive = 0;
  for (int i = 0; i < kSample && alive < kAliveInSample; ++i) {
    const storage::Entry& entry = *keyspace.random_entry(database, task_.host.random());
    if (!expiry_.gone(entry) || task_.features.shards.hides(database, entry.key())) ++alive;
  }
  return alive < kAliveInSample;
}

// A search first removes all that is due among the keys of its index.
bool ExpiryPiles::many_are_due(std::string_view index) const {
  constexpr size_t kMany = 2048;
  const search::NamedIndex* const named = indexes_.find(index);
  if (named == nullptr || named->index == nullptr) return false;
  size_t due = 0;
  named->index->visit_expiring_keys([&](std::string_view key) {
    const storage::Entry* const entry = task_.keyspace().find(storage::kIndexedDatabase, key);
    if (entry == nullptr) return true;  // the index has yet to follow
    if (!expiry_.anything_due(*entry)) return false;
    if (task_.features.shards.hides(storage::kIndexedDatabase, key)) return true;  // it stays
    due += expiry_.has_pile(*entry) ? kMany : 1;
    return due < kMany;
  });
  return due >= kMany;
}

bool ExpiryPiles::take_slice() {
  if (slices_left_ == 0 || !task_.may_write({})) return false;
  --slices_left_;
  return true;
}

}  // namespace kvorum::server
