// REGION LIST, CONFLICTS and DIGEST.
#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "absl/strings/str_format.h"
#include "server/engine/access/account.h"
#include "server/engine/arguments.h"
#include "server/engine/replies/map_fields.h"
#include "server/regions/commands/figures.h"
#include "server/regions/commands/handlers.h"
#include "server/regions/commands/no_region.h"
#include "server/regions/merge/conflict_list.h"
#include "storage/regions/content_digest.h"
#include "storage/values/collection.h"

namespace kvorum::server {

using storage::ValueType;

namespace {

using server::reply_field;

void reply_field(resp::ReplyWriter& reply, std::string_view name, uint64_t number) {
  reply_field(reply, name, static_cast<int64_t>(std::min<uint64_t>(number, INT64_MAX)));
}

void reply_field(resp::ReplyWriter& reply, std::string_view name, const std::vector<int>& numbers) {
  reply.bulk(name);
  reply.array(numbers.size());
  for (const int number : numbers) reply.integer(number);
}

void write_own_region(resp::ReplyWriter& reply, const RegionFigures& figures) {
  reply.map(13);
  reply_field(reply, "name", figures.name);
  reply_field(reply, "id", int64_t{figures.id});
  reply_field(reply, "state", figures.state);
  reply_field(reply, "homes", figures.homes);
  reply_field(reply, "link", "self");
  reply_field(reply, "shared", figures.shared);
  reply_field(reply, "primary", figures.primary);
  reply_field(reply, "backlog-bytes", figures.backlog_bytes);
  reply_field(reply, "backlog-room-bytes", figures.backlog_room_bytes);
  reply_field(reply, "backlog-room-seconds", figures.backlog_room_s);
  reply_field(reply, "merging", int64_t{figures.merging ? 1 : 0});
  reply_field(reply, "conflicts", figures.conflicts);
  reply.bulk("alarms");
  reply.array(figures.alarms.size());
  for (const std::string& alarm : figures.alarms) reply.bulk(alarm);
}

void write_other_region(resp::ReplyWriter& reply, const OtherRegionFigures& figures) {
  reply.map(8);
  reply_field(reply, "name", figures.name);
  reply_field(reply, "id", int64_t{figures.id});
  reply_field(reply, "state", figures.state);
  reply_field(reply, "homes", figures.homes);
  reply_field(reply, "link", figures.link);
  reply_field(reply, "silent-ms", figures.silent_ms);
  reply_field(reply, "lag-ms", figures.lag_ms);
  reply_field(reply, "clock-ahead-ms", figures.clock_ahead_ms);
}

// As the IDs of streams: milliseconds, and a counter.
std::string stamp_in_words(storage::Hlc stamp) {
  return base::concat(storage::HybridLogicalClock::wall_ms(stamp), "-",
                      stamp.value() & ((1U << storage::kHlcLogicBits) - 1));
}

void write_row_tail(resp::ReplyWriter& reply, ValueType type, const storage::Row& row) {
  std::array<char, resp::kRealBytes> score;
  reply.bulk(type == ValueType::kHash        ? row.value
             : type == ValueType::kSortedSet ? resp::print_real(row.score, score)
                                             : row.name);
}

void write_lost_value(resp::ReplyWriter& reply, const storage::Conflict& conflict) {
  if (!conflict.type.has_value()) return reply.null();
  const ValueType type = *conflict.type;
  if (type == ValueType::kString) return reply.bulk(conflict.value);
  const storage::Elements rows = storage::inline_elements(type, 0, conflict.value);
  if (conflict.element.has_value()) {
    return conflict.value.empty() ? reply.bulk("")
                                  : write_row_tail(reply, type, rows.begin().row());
  }
  const bool pairs = type == ValueType::kHash || type == ValueType::kSortedSet;
  reply.array(rows.size() * (pairs ? 2 : 1));
  for (auto place = rows.begin(); !place.at_end(); place.next()) {
    if (pairs) reply.bulk(place.row().name);
    write_row_tail(reply, type, place.row());
  }
}

void write_conflict(resp::ReplyWriter& reply, const storage::RegionTable& table, uint64_t id,
                    const storage::Conflict& conflict) {
  const bool refused = conflict.winner.region == storage::kNoRegion;
  reply.map(12);
  reply_field(reply, "id", id);
  reply_field(reply, "database", int64_t{conflict.database});
  reply_field(reply, "key", conflict.key);
  reply.bulk("element");
  conflict.element.has_value() ? reply.bulk(*conflict.element) : reply.null();
  reply_field(reply, "reason",
              refused                            ? "refused"
              : conflict.loser > conflict.winner ? "rebased"
                                                 : "overwritten");
  reply_field(reply, "region", table.name_of(conflict.loser.region));
  reply_field(reply, "stamp", stamp_in_words(conflict.loser.hlc));
  reply.bulk("winner");
  refused ? reply.null() : reply.bulk(table.name_of(conflict.winner.region));
  reply.bulk("winner-stamp");
  refused ? reply.null() : reply.bulk(stamp_in_words(conflict.winner.hlc));
  reply_field(reply, "type", conflict.type ? type_row(*conflict.type).name : "none");
  reply.bulk("value");
  write_lost_value(reply, conflict);
  reply_field(reply, "truncated", int64_t{conflict.truncated ? 1 : 0});
}

// A key that may have been cut cannot be matched against patterns.
bool may_read_conflict(const CommandContext& context, const storage::Conflict& conflict) {
  const Login& login = context.session.login;
  if (!login.restricted) return true;
  const bool cut = conflict.truncated && conflict.key.size() >= kReportedNameBytes;
  return std::ranges::any_of(login.account->user().selectors(), [&](const Selector& selector) {
    return selector.verdict_on(context.command).allowed &&
           (cut ? selector.allows_all_keys(kReadsKey)
                : selector.allows_key(conflict.key, kReadsKey));
  });
}

}  // namespace

// REGION LIST
void region_list_command(CommandContext& context) {
  if (refuse_without_regions(context)) return;
  const RegionFigures figures = region_figures(context.node).value_or(RegionFigures());
  context.reply.array(1 + figures.others.size());
  write_own_region(context.reply, figures);
  for (const OtherRegionFigures& other : figures.others) write_other_region(context.reply, other);
}

// REGION CONFLICTS [after-id] [COUNT count]
void region_conflicts_command(CommandContext& context) {
  resp::Arguments rest = context.arguments.subspan(2);
  int64_t after = 0, count = 100;
  if (rest.size() % 2 == 1) {
    if (!read_integer_between(context, rest[0], 0, INT64_MAX, after)) return;
    rest = rest.subspan(1);
  }
  if (!rest.empty() && (rest.size() != 2 || !is_word(rest[0], "COUNT"))) {
    return context.reply.error(kSyntaxError);
  }
  if (!rest.empty() && !read_integer_between(context, rest[1], 1, INT64_MAX, count)) return;
  if (refuse_without_regions(context)) return;
  const storage::Keyspace& keyspace = context.node.keyspace();
  std::vector<std::pair<uint64_t, storage::Conflict>> found;
  if (const storage::Entry* const list = listed_conflicts(keyspace)) {
    const storage::Elements reports = list->elements(keyspace.hash_seed());
    const uint64_t newest = std::max(conflict_count(keyspace), reports.size());
    const uint64_t dropped = newest - reports.size();
    uint64_t id = std::clamp(static_cast<uint64_t>(after), dropped, newest);
    for (auto place = reports.at_rank(id - dropped); !place.at_end() && std::ssize(found) < count;
         place.next()) {
      ++id;
      if (const auto conflict = storage::decode_conflict(place.row().name)) {
        if (may_read_conflict(context, *conflict)) found.emplace_back(id, *conflict);
      }
    }
  }
  context.reply.array(found.size());
  for (const auto& [id, conflict] : found) {
    write_conflict(context.reply, *regions_of(context.node).table(), id, conflict);
  }
}

// REGION DIGEST [db]
void region_digest_command(CommandContext& context) {
  if (context.arguments.size() > 3) return context.reply.error(kSyntaxError);
  int first = 0, end = storage::kLowDatabases;
  if (context.arguments.size() == 3) {
    if (!read_database(context, context.arguments[2], first)) return;
    end = first + 1;
  }
  const storage::Keyspace& keyspace = context.node.keyspace();
  uint64_t digest = 0;
  for (int database = first; database < end; ++database) {
    uint64_t sum = 0;
    keyspace.for_each(database,
                      [&](const storage::Entry& entry) { sum += storage::content_digest(entry); });
    digest +=
        storage::database_digest(storage::number_in_digest(database), sum, keyspace.size(database));
  }
  context.reply.bulk(absl::StrFormat("%016x", digest));
}

}  // namespace kvorum::server
