// Commands that go through a database. Keys that have expired are not shown, and are deleted on the
// way as by any command that meets them.
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/text.h"
#include "server/commands/generic/handlers.h"
#include "server/commands/scan_options.h"
#include "server/commands/value_names.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/options/glob.h"
#include "server/shards/commands/handlers.h"

namespace kvorum::server {

using storage::Entry;

namespace {

constexpr int kMaxTriesWhereTheyStay = 100;

void note_expired(CommandContext& context, const Entry& entry, std::vector<std::string>& expired) {
  if (context.keys.has_room(0)) context.keys.append(expired, std::string(entry.key()));
}

// Deletes expired keys that a scan has found. Call it after the scan, during which the keyspace
// must not change.
void delete_expired(CommandContext& context, const std::vector<std::string>& keys) {
  for (const std::string& key : keys) {
    if (!context.keys.has_room(0)) return;
    context.keys.lookup(key, Lookup::kPeek);
  }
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

void scan_and_reply(CommandContext& context, uint64_t cursor, const ScanOptions& options,
                    absl::FunctionRef<bool(std::string_view key)> is_wanted,
                    absl::FunctionRef<std::string(uint64_t)> cursor_text) {
  std::vector<std::string> expired;
  std::vector<std::string_view> found;
  const uint64_t next = context.node.keyspace().scan(
      context.session.database, cursor, static_cast<size_t>(options.count),
      [&](const Entry& entry) {
        if (!options.matches(entry.key()) || is_hidden(context, entry) || !is_wanted(entry.key()))
          return;
        if (!options.any_type && !is_word(options.type, type_name(entry.type()))) return;
        if (context.keys.expiry().gone(entry)) return note_expired(context, entry, expired);
        context.keys.append(found, entry.key());
      });
  context.reply.array(2);
  context.reply.bulk(cursor_text(next));
  context.reply.array(found.size());
  for (const std::string_view key : found) context.reply.bulk(key);
  delete_expired(context, expired);
}

std::string cursor_at_slot(size_t slot) {
  size_t tag = 0;
  while (storage::hash_slot(std::to_string(tag)) != slot) ++tag;
  return base::concat("0-{", tag, "}-0");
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
    if (context.keys.expiry().gone(entry)) return note_expired(context, entry, expired);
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
  scan_and_reply(
      context, cursor, options, [](std::string_view) { return true; },
      [](uint64_t next) { return std::to_string(next); });
}

// CLUSTERSCAN cursor [MATCH pattern] [COUNT count] [TYPE type] [SLOT slot]
//
// The cursor is `mark-{tag}-position`. The tag leads the client to a slot's owner, which walks its
// table for all slots that it has from there on. The mark tells that the position is still of this
// table and these slots.
void clusterscan_command(CommandContext& context) {
  if (!context.node.appears_as_redis_cluster())
    return context.reply.error("ERR This instance has cluster support disabled");
  ScanOptions options;
  if (!read_scan_options(context, 2, options)) return;
  if (std::cmp_greater_equal(options.slot, storage::kHashSlots))
    return context.reply.error("ERR Invalid or out of range slot");
  if (context.arguments[1] == "0") {
    context.reply.array(2);
    context.reply.bulk(cursor_at_slot(static_cast<size_t>(std::max<int64_t>(options.slot, 0))));
    return context.reply.array(0);
  }
  const std::vector<std::string_view> parts = base::split(context.arguments[1], "-");
  const auto position = base::parse_integer<uint64_t>(parts.size() == 3 ? parts[2] : "");
  if (!position.has_value() || storage::hash_tag(parts[1]).empty())
    return context.reply.error("ERR Invalid cursor");
  const size_t first = storage::hash_slot(context.arguments[1]);
  const bool one_slot = options.slot >= 0;
  if (one_slot && std::cmp_not_equal(options.slot, first))
    return context.reply.error("ERR Cursor slot mismatch with SLOT argument");
  const SlotRun run = own_slots_from(context.node, first);
  const size_t last = one_slot ? first : run.last;
  const std::string mark =
      base::concat(context.node.replication_id().substr(0, 8), ".", last, ".", run.epochs);
  const auto is_in_run = [&](std::string_view key) {
    return storage::hash_slot(key) - first <= last - first;
  };
  scan_and_reply(context, parts[0] == mark ? *position : 0, options, is_in_run, [&](uint64_t next) {
    if (next != 0) return base::concat(mark, "-", parts[1], "-", next);
    return one_slot || last + 1 == storage::kHashSlots ? "0" : cursor_at_slot(last + 1);
  });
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
