#include "server/commands/bloom/access.h"

#include <string>

#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "storage/values/type_methods.h"

namespace kvorum::server {
namespace {

// Without memory-limit nothing else keeps one short command from taking all the machine's memory,
// at every node and again at each start.
bool fits_machine(Node& node, uint64_t bytes) {
  const uint64_t maxmemory = node.options().values().maxmemory;
  const uint64_t machine = node.host().process_figures().total_system_bytes;
  return (maxmemory == 0 || bytes <= maxmemory) &&
         (machine == 0 || node.keyspace().memory_bytes() + bytes <= machine / 4 * 3);
}

// The filter has `before` bytes of bitmaps, and is about to get `more`.
void check_growth(CommandContext& context, uint64_t before, uint64_t more) {
  constexpr uint64_t kUncheckedBytes = uint64_t{512} << 20;
  if (more == 0 || before + more <= kUncheckedBytes) return;
  // A region that is too old to link with this one may get the layer from a third, and ignore it.
  static_assert(storage::kOldestRunningVersion == 16, "no such region is left: delete this check");
  const RegionStatus& regions = context.node.region_status();
  if (regions.members > 1 && regions.common_version < storage::kOldestRunningVersion) {
    context.keys.refuse(
        "ERR a Bloom filter of more than 512 MiB needs every region to be raised, and to reach the "
        "primary");
  } else if (!context.node.clock().replays() && !fits_machine(context.node, more)) {
    context.keys.refuse(
        "OOM the Bloom filter would not fit into maxmemory or the machine's memory");
  }
}

const storage::Filter* apply_to_filter(CommandContext& context, storage::EffectKind kind,
                                       std::string_view value, storage::FilterEvent event) {
  const storage::Effect effect{.kind = kind,
                               .database = context.session.database,
                               .type = storage::ValueType::kFilter,
                               .event = static_cast<storage::CollectionEvent>(event),
                               .key = context.arguments[1],
                               .value = value};
  const uint64_t bytes = methods_of(effect.type).compound->reserved_bytes(effect);
  const storage::Filter* const old =
      bytes == 0 ? nullptr : filter_of(context.keys.keyspace().find(effect.database, effect.key));
  check_growth(context, old == nullptr ? 0 : old->header().total(&storage::FilterLayer::bytes),
               bytes);
  if (context.keys.refused() || !context.keys.has_room(bytes)) return nullptr;
  context.keys.change_collection(effect);
  if (context.keys.refused()) return nullptr;
  return filter_of(context.keys.keyspace().find(effect.database, effect.key));
}

}  // namespace

const storage::Filter* filter_of(const storage::Entry* entry) {
  const bool found = entry != nullptr && entry->type() == storage::ValueType::kFilter;
  return found ? &entry->as<storage::Filter>() : nullptr;
}

bool find_filter(CommandContext& context, Lookup mode, const storage::Filter*& filter) {
  const storage::Entry* entry = context.keys.lookup(context.arguments[1], mode);
  filter = filter_of(entry);
  return !refuse_other_type(context, entry, storage::ValueType::kFilter);
}

const storage::Filter* find_existing_filter(CommandContext& context, Lookup mode) {
  const storage::Filter* filter = nullptr;
  if (find_filter(context, mode, filter) && filter == nullptr) context.reply.error(kFilterNotFound);
  return filter;
}

const storage::Filter* create_filter(CommandContext& context, const storage::FilterHeader& header,
                                     storage::FilterEvent event) {
  CHECK(header.is_valid());
  std::string rows;
  append_header_row(header, rows);
  return apply_to_filter(context, storage::EffectKind::kSet, rows, event);
}

const storage::Filter* change_filter(CommandContext& context, std::string_view change,
                                     storage::FilterEvent event) {
  return apply_to_filter(context, storage::EffectKind::kChange, change, event);
}

}  // namespace kvorum::server
