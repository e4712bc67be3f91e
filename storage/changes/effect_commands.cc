#include "storage/changes/effect_commands.h"

#include <algorithm>
#include <cmath>
#include <tuple>
#include <vector>

#include "base/long_work.h"
#include "storage/keyspace/script_keys.h"
#include "storage/values/collection.h"
#include "storage/values/field_expiry.h"
#include "storage/values/range_changes.h"
#include "storage/values/row_runs.h"
#include "storage/values/type_methods.h"

namespace kvorum::storage {

namespace {

// A long value takes several commands, so that no reader meets its limit of arguments.
constexpr size_t kWordsOfLongCommand = 1024;

// REQUIRES: the rows are well-formed.
template <typename Visit>
void visit_changed_rows(std::string_view rows, RowTail tail, const Visit& visit) {
  Row row;
  base::LongLoop loop;
  for (const char* at = rows.data(); at < rows.data() + rows.size(); loop.step()) {
    at = load_row(at, tail, row);
    visit(row);
  }
}

bool is_negative_zero(double score) { return score == 0 && std::signbit(score); }

struct ListSplice {
  // `change`: an exchange, behind its kind.
  explicit ListSplice(std::string_view change)
      : range(take_exchanged_range(change, UINT64_MAX)), rows(change) {
    visit_changed_rows(rows, RowTail::kNothing, [this](const Row&) { ++count; });
  }
  [[nodiscard]] bool shrinks() const { return range.removed > count; }

  ExchangedRange range;
  std::string_view rows;
  uint64_t count = 0;  // of the rows
};

std::string_view event_of_effect(const Effect& effect) {
  const std::string_view named = event_name(effect);
  if (!named.empty()) return named;
  switch (effect.kind) {
    case EffectKind::kSet:
      return "set";
    case EffectKind::kSetExpiry:
      return effect.expiry_ms == 0 ? "persist" : "expire";
    case EffectKind::kDelete:
      if (effect.evicted) return "evicted";
      return effect.expired ? "expired" : "del";
    case EffectKind::kRename:
      return "rename";
    case EffectKind::kMove:
      return "move";
    case EffectKind::kCopy:
      return "copy";
    case EffectKind::kSwapDatabases:
      return "swapdb";
    case EffectKind::kFlush:
      return effect.database == kAllDatabases ? "flushall" : "flushdb";
    default:
      return "update";
  }
}

std::string_view command_that_adds(ValueType type) {
  if (type == ValueType::kHash) return "HSET";
  if (type == ValueType::kSet) return "SADD";
  return type == ValueType::kList ? "RPUSH" : "ZADD";
}

std::string_view command_that_takes(ValueType type) {
  if (type == ValueType::kHash) return "HDEL";
  return type == ValueType::kSet ? "SREM" : "ZREM";
}

}  // namespace

bool EffectCommands::add(const RecordView& record) {
  if (record.header.kind != RecordKind::kEffects) return true;
  record_ = record.payload;
  of_regions_.reset();
  Effect effect;
  base::LongLoop loop;
  for (unread_ = record.payload; !unread_.empty(); loop.step()) {
    if (!decode_effect(unread_, effect)) return false;
    add(effect);
  }
  return true;
}

void EffectCommands::add(const Effect& effect, std::string_view event) {
  using enum EffectKind;
  const EffectKind kind = effect.kind;
  if (kind == kMerge || kind == kForgetTombstones || kind == kRegionNote) return;
  if (effect.database == kSystemDatabase) return add_functions(effect);
  const bool carries = kind == kRename || kind == kMove || kind == kCopy;
  const bool of_key = kind != kFlush && kind != kSwapDatabases;
  if (!carries && !is_of_clients(effect.database) && effect.database != kAllDatabases) return;
  if (!carries && of_key && !sink_.wants(effect.database, effect.key)) return;
  begin_change(effect, event);
  if (!of_key) out_.change.key.reset();
  if (carries) return add_rename_move_or_copy(effect);
  if (kind == kSet) return add_whole_value(effect);
  if (kind == kSplice) return add_splice(effect);
  if (kind == kChange) return add_change(effect);
  if (kind == kDelete) return add_delete(effect.key);
  if (kind == kSwapDatabases) {
    return out_.send({"SWAPDB", out_.text(effect.database), out_.text(effect.other_database)});
  }
  if (kind == kFlush) {
    if (effect.database == kAllDatabases) out_.change.database.reset();
    out_.begin({out_.change.database.has_value() ? "FLUSHDB" : "FLUSHALL"});
    if (out_.for_server()) out_.add("ASYNC");
    return out_.send();
  }
  if (effect.expiry_ms == 0) return out_.send({"PERSIST", effect.key});
  out_.send({"PEXPIREAT", effect.key, out_.text(effect.expiry_ms)});
}

// DEL would keep a server busy until it has freed all elements.
void EffectCommands::add_delete(std::string_view key) {
  out_.send({out_.for_server() ? "UNLINK" : "DEL", key});
}

base::Steps EffectCommands::add_in_steps(const Effect& set, ByteRange value,
                                         std::string_view event) {
  begin_change(set, event);
  return add_compound_value(set, value);
}

void EffectCommands::begin_change(const Effect& effect, std::string_view event) {
  out_.change = {.database = effect.database,
                 .key = effect.key,
                 .event = event.empty() ? event_of_effect(effect) : event};
}

void EffectCommands::add_whole_value(const Effect& effect) {
  if (effect.type == ValueType::kString) {
    if (effect.expiry_ms == 0) return out_.send({"SET", effect.key, effect.value});
    return out_.send({"SET", effect.key, effect.value, "PXAT", out_.text(effect.expiry_ms)});
  }
  ByteSource source(effect.value);
  base::Steps steps = add_compound_value(effect, ByteRange(source, 0, effect.value.size()));
  for (base::LongLoop loop; steps.advance();) loop.step();
}

base::Steps EffectCommands::add_compound_value(Effect set, ByteRange value) {
  add_delete(set.key);
  if (!is_built_in(set.type)) {
    co_await methods_of(set.type).add_value_commands(set.key, value, out_);
  } else {
    RowRuns runs(set.type, value);
    for (std::string_view rows; !(rows = runs.next()).empty(); co_await std::suspend_always())
      add_rows(set, rows);
  }
  if (set.expiry_ms != 0) out_.send({"PEXPIREAT", set.key, out_.text(set.expiry_ms)});
}

// The log names the key that has the value, and not the value.
void EffectCommands::add_rename_move_or_copy(const Effect& effect) {
  const bool renames = effect.kind == EffectKind::kRename, moves = effect.kind == EffectKind::kMove;
  const int database = renames ? effect.database : effect.other_database;
  const std::string_view key = moves ? effect.key : effect.other_key;
  if (database == effect.database && key == effect.key) return;
  const bool from = is_of_clients(effect.database) && sink_.wants(effect.database, effect.key);
  const bool to = is_of_clients(database) && sink_.wants(database, key);
  if (from && to) {
    if (renames) return out_.send({"RENAME", effect.key, key});
    if (moves) return out_.send({"MOVE", key, out_.text(database)});
    if (out_.for_server() && !type_row(effect.type).redis_can_copy)
      return out_.send({"EVAL", kCopyScript, "2", effect.key, key, out_.text(database)});
    out_.send({"COPY", effect.key, key, "DB", out_.text(database), "REPLACE"});
  } else if (to) {
    out_.change.database = database;
    out_.change.key = key;
    out_.change.source_is_filtered = is_of_clients(effect.database);
    out_.send();
  } else if (from && (renames || moves)) {
    add_delete(effect.key);
  }
}

// A splice that changes a string's length reaches the new end, or is empty and stands there.
void EffectCommands::add_splice(const Effect& effect) {
  if (!effect.value.empty()) {
    out_.send({"SETRANGE", effect.key, out_.text(effect.offset), effect.value});
  } else if (effect.offset == effect.length && out_.for_server()) {
    out_.send({"EVAL", kTruncateScript, "1", effect.key, out_.text(effect.length)});
  } else if (effect.offset == effect.length) {
    out_.send({kTruncateCommand, effect.key, out_.text(effect.length)});
  }
  // PFCOUNT at a replica caches the cardinality in the value's header. This bit invalidates it.
  if (effect.event == CollectionEvent::kHyperLogLogAdd)
    out_.send({"SETBIT", effect.key, "120", "1"});
}

void EffectCommands::add_change(const Effect& effect) {
  if (!is_built_in(effect.type)) return methods_of(effect.type).add_change_commands(effect, out_);
  std::string_view change = effect.value.substr(1);
  ExpiryMs expiry_ms = 0;
  switch (static_cast<CollectionChange>(effect.value.front())) {
    case CollectionChange::kPut:
      return add_rows(effect, change);
    case CollectionChange::kTake:
      return add_names(command_that_takes(effect.type), effect.key, change);
    case CollectionChange::kExchange:
      return add_exchange(effect, change);
    case CollectionChange::kExpire:
      std::ignore = take_field_expiry(change, expiry_ms);
      return add_field_expiry(effect.key, expiry_ms, change);
    case CollectionChange::kTakeDue:
      return add_due_fields(effect.key, change);
    case CollectionChange::kTakeRange:
      return add_taken_range(effect.key, change);
    case CollectionChange::kTakeEqual:
      return add_taken_equal(effect.key, change);
    case CollectionChange::kPutEqual:
      break;  // no record has it
  }
}

void EffectCommands::add_taken_range(std::string_view key, std::string_view change) {
  const auto [rank, removed] = take_exchanged_range(change, INT64_MAX);
  out_.send({"ZREMRANGEBYRANK", key, out_.text(rank), out_.text(rank + removed - 1)});
}

void EffectCommands::add_taken_equal(std::string_view key, std::string_view change) {
  EqualElements equal;
  std::ignore = parse_equal_elements(change, equal);
  const auto count = static_cast<int64_t>(std::min<uint64_t>(equal.count, INT64_MAX));
  out_.send({"LREM", key, out_.text(equal.from_end ? -count : count), equal.element});
}

bool EffectCommands::may_be_merged(int database) {
  if (!of_regions_.has_value()) {
    of_regions_ = false;
    Effect effect;
    base::LongLoop loop;
    for (std::string_view rest = record_; !*of_regions_ && decode_effect(rest, effect);
         loop.step()) {
      of_regions_ = effect.kind == EffectKind::kRegionNote;
    }
  }
  return *of_regions_ || has_table(shared_, database);
}

void EffectCommands::add_exchange(const Effect& effect, std::string_view change) {
  using enum CollectionEvent;
  const std::string_view exchange = change;
  const auto [rank, removed] = take_exchanged_range(change, UINT64_MAX);
  const CollectionEvent event = may_be_merged(effect.database) ? kNone : effect.event;
  const std::string_view key = effect.key;
  if (event == kListPushRight) return add_rows(effect, change);
  if (event == kListPopRight) return out_.send({"RPOP", key, out_.text(removed)});
  if (change.empty() && removed == 0) return;
  if (change.empty() && rank == 0) return out_.send({"LPOP", key, out_.text(removed)});
  if (change.empty() && event == kListTrim) {
    return out_.send({"LTRIM", key, "0", out_.text(rank - 1)});
  }
  std::vector<std::string_view> elements;
  visit_changed_rows(change, RowTail::kNothing,
                     [&](const Row& row) { elements.push_back(row.name); });
  if (event == kListSet) return out_.send({"LSET", key, out_.text(rank), elements.at(0)});
  if (rank != 0 || removed != 0) {
    if (out_.for_server()) return add_exchanges_as_script(effect, exchange);
    out_.begin({kListSpliceCommand, key, out_.text(rank), out_.text(removed)});
    for (const std::string_view element : elements) out_.add(element);
    return out_.send();
  }
  for (; !elements.empty(); out_.send()) {
    out_.begin({"LPUSH", key});
    for (; !elements.empty() && out_.words() < kWordsOfLongCommand; elements.pop_back()) {
      out_.add(elements.back());
    }
  }
}

// LREM logs one exchange for each run of equal elements, from the end of the list to its beginning,
// and only the last has an event. One by one, each would cost the server a pass over the list.
void EffectCommands::add_exchanges_as_script(const Effect& effect, std::string_view change) {
  std::vector<ListSplice> splices = {ListSplice(change)};
  const bool merged = may_be_merged(effect.database);
  CollectionEvent event = effect.event;
  for (base::LongLoop loop; splices.back().shrinks(); loop.step()) {
    std::string_view rest = unread_;
    Effect next;
    if ((event != CollectionEvent::kNone && !merged) || !decode_effect(rest, next) ||
        next.kind != EffectKind::kChange || next.type != ValueType::kList ||
        next.value.front() != static_cast<char>(CollectionChange::kExchange) ||
        next.database != effect.database || next.key != effect.key) {
      break;
    }
    const ListSplice splice(next.value.substr(1));
    const auto [rank, removed] = splice.range;
    // LTRIM at both ends must not rewrite what is between them.
    const bool pops = rank == 0 && (merged || next.event == CollectionEvent::kListTrim);
    const uint64_t before = splices.back().range.rank;
    if (pops || rank >= before || removed >= before - rank) break;
    splices.push_back(splice);
    event = next.event;
    unread_ = rest;
  }
  if (event == CollectionEvent::kListRemove && !merged) {
    uint64_t count = 0;
    for (const ListSplice& each : splices) count += each.range.removed - each.count;
    const ExchangedRange last = splices.front().range;
    return out_.send({"EVAL", kRemoveEqualScript, "1", effect.key,
                      out_.text(splices.back().range.rank), out_.text(last.rank + last.removed - 1),
                      out_.text(count)});
  }
  out_.begin({"EVAL", kListSpliceScript, "1", effect.key});
  for (const ListSplice& each : splices) {
    out_.add_all(
        {out_.text(each.range.rank), out_.text(each.range.removed), out_.text(each.count)});
    visit_changed_rows(each.rows, RowTail::kNothing, [&](const Row& row) { out_.add(row.name); });
  }
  out_.send();
}

void EffectCommands::add_due_fields(std::string_view key, std::string_view change) {
  DueFields due;
  std::ignore = parse_due_fields(change, due);
  if (change.empty()) return out_.send();
  if (change.front() == kAllFieldsAreDue) return add_delete(key);
  add_names("HDEL", key, change.substr(1));
}

void EffectCommands::add_rows(const Effect& effect, std::string_view rows) {
  const ValueType type = effect.type;
  bool any_expires = false, any_negative_zero = false;
  uint64_t count = 0;
  visit_changed_rows(rows, row_tail(type), [&](const Row& row) {
    if (out_.words() == 0) out_.begin({command_that_adds(type), effect.key});
    if (type == ValueType::kSortedSet) out_.add(out_.text(row.score));
    out_.add(row.name);
    if (type == ValueType::kHash) out_.add(row.value);
    any_expires |= row.expiry_ms != 0;
    any_negative_zero |= type == ValueType::kSortedSet && is_negative_zero(row.score);
    ++count;
    if (out_.words() >= kWordsOfLongCommand) out_.send();
  });
  if (out_.words() != 0) out_.send();
  if (any_negative_zero && count > 1) add_negative_zeros(effect.key, rows);
  if (!any_expires) return;
  visit_changed_rows(rows, row_tail(type), [&](const Row& row) {
    if (row.expiry_ms == 0) return;
    out_.begin_newer("HPEXPIREAT", effect.key);
    out_.add_all({out_.text(row.expiry_ms), "FIELDS", "1", row.name});
    out_.send();
  });
}

// Redis drops the sign of -0 until the sorted set has outgrown its small encoding, and sees no
// change from 0 to -0. So these members get another score, and then theirs again.
void EffectCommands::add_negative_zeros(std::string_view key, std::string_view rows) {
  visit_changed_rows(rows, RowTail::kScore, [&](const Row& row) {
    if (is_negative_zero(row.score)) out_.send({"ZADD", key, "1", row.name, "-0", row.name});
  });
}

void EffectCommands::add_names(std::string_view command, std::string_view key,
                               std::string_view names) {
  visit_changed_rows(names, RowTail::kNothing, [&](const Row& row) {
    if (out_.words() == 0) out_.begin({command, key});
    out_.add(row.name);
    if (out_.words() >= kWordsOfLongCommand) out_.send();
  });
  if (out_.words() != 0) out_.send();
}

void EffectCommands::add_field_expiry(std::string_view key, ExpiryMs expiry_ms,
                                      std::string_view names) {
  std::vector<std::string_view> fields;
  const auto send_expiry = [&](ExpiryMs at_ms) {
    out_.begin_newer(at_ms == 0 ? "HPERSIST" : "HPEXPIREAT", key);
    if (at_ms != 0) out_.add(out_.text(at_ms));
    out_.add("FIELDS");
    out_.add(out_.text(fields.size()));
    for (const std::string_view field : fields) out_.add(field);
    out_.send();
  };
  const auto send = [&] {
    // A lagging Redis ignores HPERSIST for a field that is due by its clock, but takes a renewal.
    if (expiry_ms == 0 && out_.for_server()) send_expiry(kLatestFieldExpiryMs);
    send_expiry(expiry_ms);
    fields.clear();
  };
  visit_changed_rows(names, RowTail::kNothing, [&](const Row& row) {
    fields.push_back(row.name);
    if (fields.size() == kWordsOfLongCommand) send();
  });
  if (!fields.empty()) send();
}

void EffectCommands::add_functions(const Effect& effect) {
  if (effect.key != kFunctionsKey || !sink_.wants_functions()) return;
  out_.change = {.event = "function"};
  std::string_view rows = effect.value;
  if (effect.kind == EffectKind::kChange) {
    rows.remove_prefix(1);
  } else {
    out_.send({"FUNCTION", "FLUSH"});
  }
  const bool takes = effect.kind == EffectKind::kChange &&
                     effect.value.front() == static_cast<char>(CollectionChange::kTake);
  visit_changed_rows(rows, takes ? RowTail::kNothing : RowTail::kValue, [&](const Row& library) {
    if (takes) return out_.send({"FUNCTION", "DELETE", library.name});
    out_.send({"FUNCTION", "LOAD", "REPLACE", library.value});
  });
}

}  // namespace kvorum::storage
