// Commands that go through a database. Keys that have expired are not shown, and are deleted on the
// way as by any command that meets them.
#include <string>
#include <utility>
#include <vector>

#include "server/commands/generic/handlers.h"
#include "server/commands/scan_options.h"
#include "server/commands/value_names.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/options/glob.h"

namespace kvorum::server {

using storage::Entry;

namespace {

constexpr int kMaxTriesWhereTheyStay = 100;

// Deletes expired keys that a scan has found. Call it after the scan, during which the keyspace
// must not change.
void delete_expired(CommandContext& context, const std::vector<std::string>& keys) {
  for (const std::string& key : keys) context.keys.lookup(key, Lookup::kPeek);
}

bool is_hidden(const CommandContext& context, const Entry& entry) {
  return context.node.shard_status().hides(context.session.database, entry.key());
}

// Nearly all keys may be hidden, so this goes on in hash order instead of drawing again.
const Entry* draw_visible_entry(const CommandContext& context) {
  const storage::Keyspace& keyspace = context.node.keyspace();
  const int database = context.session.database;
  const Entry* found = keyspace.random_entry(database, context.node.host().random());
  if (found == nullptr || !is_hidden(context, *found)) return found;
  if (context.keys.changes().visible_keys(database) == 0) return nullptr;
  uint64_t cursor = keyspace.prefix_of(*std::exchange(found, nullptr));
  for (base::LongLoop loop; found == nullptr; loop.step()) {
    cursor = keyspace.scan(database, cursor, 1, [&](const Entry& entry) {
      if (!is_hidden(context, entry)) found = &entry;
    });
  }
  return found;
}

}  // namespace

// KEYS pattern
void keys_command(CommandContext& context) {
  const std::string_view pattern = context.arguments[1];
  const bool everything = pattern == "*";
  std::vector<std::string> expired;
  size_t count = 0;
  const size_t mark = context.reply.begin_array();
  context.node.keyspace().for_each(context.session.database, [&](const Entry& entry) {
    if ((!everything && !glob_matches(pattern, entry.key())) || is_hidden(context, entry)) return;
    if (context.keys.expiry().gone(entry)) {
      expired.emplace_back(entry.key());
      return;
    }
    context.reply.bulk(entry.key());
    ++count;
  });
  context.reply.end_array(mark, count);
  delete_expired(context, expired);
}

// SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]
void scan_command(CommandContext& context) {
  uint64_t cursor = 0;
  ScanOptions options;
  if (!read_cursor(context, context.arguments[1], cursor)) return;
  if (!read_scan_options(context, 2, options)) return;

  std::vector<std::string> expired, found;
  const uint64_t next = context.node.keyspace().scan(
      context.session.database, cursor, static_cast<size_t>(options.count),
      [&](const Entry& entry) {
        if (!options.matches(entry.key()) || is_hidden(context, entry)) return;
        if (!options.any_type && !is_word(options.type, type_name(entry.type()))) return;
        (context.keys.expiry().gone(entry) ? expired : found).emplace_back(entry.key());
      });
  context.reply.array(2);
  context.reply.bulk(std::to_string(next));
  context.reply.array(found.size());
  for (const std::string& key : found) context.reply.bulk(key);
  delete_expired(context, expired);
}

// RANDOMKEY
void randomkey_command(CommandContext& context) {
  Node& node = context.node;
  const int database = context.session.database;
  // An expired key may stay: at a follower, on a full disk, outside its home region, or under an
  // unconfirmed clock. There may be no others, so limit those tries.
  for (int stayed = 0; stayed < kMaxTriesWhereTheyStay;) {
    const Entry* entry = draw_visible_entry(context);
    if (entry == nullptr) break;
    if (!node.keys().expiry().gone(*entry)) {
      context.reply.bulk(entry->key());
      return;
    }
    const std::string key(entry->key());
    delete_expired(context, {key});
    if (node.keyspace().find(database, key) != nullptr) ++stayed;
  }
  context.reply.null();
}

}  // namespace kvorum::server
