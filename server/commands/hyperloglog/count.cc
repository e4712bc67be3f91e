// PFADD, PFCOUNT and PFMERGE.
#include <algorithm>
#include <string>
#include <string_view>

#include "absl/container/btree_map.h"
#include "base/check.h"
#include "base/long_work.h"
#include "server/commands/hyperloglog/handlers.h"
#include "server/commands/shared_writes.h"
#include "server/commands/string_changes.h"
#include "server/engine/arguments.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "storage/regions/change_values.h"
#include "storage/values/sketch.h"

namespace kvorum::server {

namespace sketch = storage::sketch;
using storage::CollectionEvent;
using storage::Entry;
using storage::ValueType;

namespace {

uint64_t max_sparse_bytes(const CommandContext& context) {
  return context.node.options().values().hll_sparse_max_bytes;
}

// Raises the registers to those of each key's HyperLogLog. False: the error has been answered.
// `any_dense`: one of them is in the dense form.
bool raise_to_keys(CommandContext& context, resp::Arguments keys, sketch::Registers& registers,
                   bool& any_dense) {
  base::LongLoop loop;
  for (const std::string_view key : keys) {
    const Entry* entry = context.keys.lookup(key, Lookup::kRead);
    if (entry == nullptr) continue;
    if (refuse_no_sketch(context, entry)) return false;
    any_dense |= sketch::is_dense(entry->string());
    if (!sketch::raise(registers, entry->string())) {
      reply_damaged_sketch(context);
      return false;
    }
    loop.step(32);
  }
  return true;
}

// Redis keeps the count in the value, and its tests look there. Only the leader can change it, and
// only in the database's home region.
void keep_count(CommandContext& context, const Entry& entry, uint64_t count) {
  if (!context.node.log().leading() || context.node.log().disk().full()) return;
  if (context.keys.shared() || context.keys.changes().is_foreign(context.session.database)) return;
  std::string bytes(entry.string());
  sketch::store_count(bytes, count);
  // All its bytes are logged, also unchanged ones: a replica may have cached another count.
  constexpr size_t kCountOffset = 8;
  splice_string(context, context.arguments[1], bytes.size(), kCountOffset,
                std::string_view(bytes).substr(kCountOffset, sizeof(count)),
                CollectionEvent::kStringSilent);
}

// Other regions get the registers of all elements, also those that raise nothing here.
void share_added_elements(CommandContext& context) {
  absl::btree_map<size_t, uint8_t> registers;
  base::LongLoop loop;
  for (const std::string_view element : context.arguments.subspan(2)) {
    const sketch::Mark mark = sketch::mark_of(element);
    uint8_t& value = registers[mark.index];
    value = std::max(value, mark.value);
    loop.step();
  }
  std::string raised;
  for (const auto& [index, value] : registers)
    storage::append_raised_register({index, value}, raised);
  share_string_change(context, storage::ChangeKind::kRaise, context.arguments[1], raised,
                      CollectionEvent::kHyperLogLogAdd);
}

// Without the destination's own registers, which another region may have deleted meanwhile.
// REQUIRES: raise_to_keys() has accepted the sources.
void share_merged_sources(CommandContext& context) {
  sketch::Registers registers = {};
  base::LongLoop loop;
  for (const std::string_view key : context.arguments.subspan(2)) {
    const Entry* entry = context.keys.lookup(key, Lookup::kPeek);
    if (entry != nullptr) CHECK(sketch::raise(registers, entry->string()));
    loop.step(32);
  }
  std::string raised;
  for (size_t index = 0; index < registers.size(); ++index) {
    if (registers[index] != 0) storage::append_raised_register({index, registers[index]}, raised);
  }
  share_string_change(context, storage::ChangeKind::kRaise, context.arguments[1], raised,
                      CollectionEvent::kHyperLogLogAdd);
}

void count_one(CommandContext& context) {
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kRead);
  if (entry == nullptr) return context.reply.integer(0);
  if (refuse_no_sketch(context, entry)) return;
  auto count = sketch::stored_count(entry->string());
  if (!count) {
    sketch::Registers registers = {};
    if (!sketch::raise(registers, entry->string())) return reply_damaged_sketch(context);
    count = sketch::estimate(registers);
    keep_count(context, *entry, *count);
  }
  context.reply.integer(static_cast<int64_t>(*count));
}

}  // namespace

bool refuse_no_sketch(CommandContext& context, const Entry* entry) {
  if (refuse_other_type(context, entry, ValueType::kString)) return true;
  if (entry == nullptr || sketch::is_sketch(entry->string())) return false;
  context.reply.error("WRONGTYPE Key is not a valid HyperLogLog string value.");
  return true;
}

void reply_damaged_sketch(CommandContext& context) {
  context.reply.error("INVALIDOBJ Corrupted HLL object detected");
}

// PFADD key [element [element ...]]
void pfadd_command(CommandContext& context) {
  const std::string_view key = context.arguments[1];
  const Entry* entry = context.keys.lookup(key, Lookup::kWrite);
  if (refuse_no_sketch(context, entry)) return;
  const bool created = entry == nullptr;
  // Most elements change nothing in a large sketch, so it is copied only for one that may.
  std::string bytes = created ? sketch::make_empty() : std::string();
  bool changed = created;
  base::LongLoop loop;
  for (const std::string_view element : context.arguments.subspan(2)) {
    loop.step();
    const sketch::Mark mark = sketch::mark_of(element);
    if (bytes.empty() && sketch::dense_has(entry->string(), mark)) continue;
    if (bytes.empty()) bytes = entry->string();
    const auto added = sketch::add(bytes, mark, max_sparse_bytes(context));
    if (added == sketch::Added::kDamaged) return reply_damaged_sketch(context);
    changed |= added == sketch::Added::kRaised;
  }
  if (context.keys.shared()) {
    share_added_elements(context);
  } else if (changed) {
    sketch::forget_count(bytes);
    change_string(context, key, entry, bytes, CollectionEvent::kHyperLogLogAdd);
  }
  if (changed) notify_string(context, key, created, CollectionEvent::kHyperLogLogAdd);
  context.reply.integer(changed ? 1 : 0);
}

// PFCOUNT key [key ...]
void pfcount_command(CommandContext& context) {
  if (context.arguments.size() == 2) return count_one(context);
  sketch::Registers registers = {};
  bool any_dense = false;
  if (!raise_to_keys(context, context.arguments.subspan(1), registers, any_dense)) return;
  context.reply.integer(static_cast<int64_t>(sketch::estimate(registers)));
}

// PFMERGE destkey [sourcekey [sourcekey ...]]
void pfmerge_command(CommandContext& context) {
  const std::string_view destination = context.arguments[1];
  sketch::Registers registers = {};
  bool any_dense = false;
  if (!raise_to_keys(context, context.arguments.subspan(1), registers, any_dense)) return;
  const Entry* entry = context.keys.lookup(destination, Lookup::kWrite);
  if (context.keys.shared()) {
    share_merged_sources(context);
  } else {
    std::string bytes = entry == nullptr ? sketch::make_empty() : std::string(entry->string());
    sketch::set_registers(bytes, registers, !any_dense, max_sparse_bytes(context));
    sketch::forget_count(bytes);
    change_string(context, destination, entry, bytes, CollectionEvent::kHyperLogLogAdd);
  }
  notify_string(context, destination, entry == nullptr, CollectionEvent::kHyperLogLogAdd);
  context.reply.ok();
}

}  // namespace kvorum::server
