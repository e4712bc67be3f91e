// MEMORY.
#include <algorithm>

#include "server/commands/server/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/client_memory.h"
#include "server/engine/host/host.h"
#include "server/engine/node.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/search/index_figures.h"
#include "server/engine/search/index_upkeep.h"
#include "storage/types/document/document_indexes.h"

namespace kvorum::server {
namespace {

constexpr size_t kTableSlotBytes = sizeof(void*);

double share(double part, double whole) { return whole > 0 ? part / whole : 0; }

struct Figure {
  std::string_view name;
  double value;
  bool real = false;
};

}  // namespace

// MEMORY DOCTOR
void memory_doctor_command(CommandContext& context) {
  constexpr uint64_t kLittle = 5 << 20;
  const Node& node = context.node;
  const uint64_t limit = context.node.options().values().maxmemory;
  const bool evicts = context.node.options().values().maxmemory_policy != "noeviction";
  std::string_view text = "Memory use is in order.\n";
  if (limit != 0 && !evicts && node.used_bytes() > limit / 10 * 9) {
    text =
        "More than nine tenths of maxmemory are used: soon, writes that need memory will be "
        "refused with -OOM. Raise maxmemory or delete keys.\n";
  } else if (node.used_bytes() < kLittle) {
    text = "Less than 5 MiB are used: too little to judge.\n";
  }
  context.reply.verbatim("txt", text);
}

// MEMORY MALLOC-STATS
void memory_malloc_stats_command(CommandContext& context) {
  context.reply.verbatim("txt", context.node.host().allocator_report());
}

// MEMORY PURGE
void memory_purge_command(CommandContext& context) {
  context.node.host().release_free_memory(/*may_wait=*/false);
  context.reply.ok();
}

// MEMORY STATS
void memory_stats_command(CommandContext& context) {
  Node& node = context.node;
  const ProcessFigures process = node.host().process_figures();
  const auto dataset = static_cast<double>(node.keyspace().memory_bytes());
  const double total =
      std::max(static_cast<double>(process.allocated_bytes != 0 ? process.allocated_bytes
                                                                : node.used_bytes()),
               dataset);
  const double peak = std::max(static_cast<double>(process.peak_resident_bytes), total);
  const auto active = static_cast<double>(process.allocator_active_bytes);
  const auto resident = static_cast<double>(process.allocator_resident_bytes);
  const auto process_resident = static_cast<double>(process.resident_bytes);
  const auto keys = static_cast<double>(node.keyspace().keys_of_clients());
  const SessionBuffers buffers = sum_buffers(node.sessions(), node.gates().shared());
  const IndexFigures indexes = index_figures(node.index_upkeep().indexes());
  const Figure figures[] = {
      {"peak.allocated", peak},
      {"total.allocated", total},
      {"startup.allocated", static_cast<double>(process.startup_bytes)},
      {"replication.backlog", static_cast<double>(node.log().recent().bytes())},
      {"clients.normal", static_cast<double>(buffers.client_bytes)},
      {"aof.buffer", static_cast<double>(node.log().uncommitted_bytes())},
      {"overhead.total", total - dataset},
      {"keys.count", keys},
      {"keys.bytes-per-key", share(dataset, keys)},
      {"dataset.bytes", dataset},
      {"dataset.percentage", 100 * share(dataset, total), true},
      {"peak.percentage", 100 * share(total, peak), true},
      {"allocator.allocated", static_cast<double>(process.allocated_bytes)},
      {"allocator.active", active},
      {"allocator.resident", resident},
      {"allocator.muzzy", static_cast<double>(process.allocator_muzzy_bytes)},
      {"allocator-fragmentation.ratio", share(active, total), true},
      {"allocator-fragmentation.bytes", active - total},
      {"allocator-rss.ratio", share(resident, active), true},
      {"allocator-rss.bytes", resident - active},
      {"rss-overhead.ratio", share(process_resident, resident), true},
      {"rss-overhead.bytes", process_resident - resident},
      {"fragmentation", share(process_resident, total), true},
      {"fragmentation.bytes", process_resident - total},
      {"search.bytes", static_cast<double>(indexes.bytes)},
      {"search.indexes", static_cast<double>(indexes.indexes)},
      {"search.building", static_cast<double>(indexes.building)},
      {"search.failed-keys", static_cast<double>(indexes.failed_keys)},
  };
  context.reply.map(std::size(figures));
  for (const Figure& figure : figures) {
    context.reply.bulk(figure.name);
    if (figure.real) {
      context.reply.real(figure.value);
    } else {
      context.reply.integer(static_cast<int64_t>(figure.value));
    }
  }
}

// MEMORY USAGE key [SAMPLES count]
void memory_usage_command(CommandContext& context) {
  const resp::Arguments& arguments = context.arguments;
  for (size_t i = 3; i < arguments.size(); i += 2) {
    if (!is_word(arguments[i], "samples") || i + 1 == arguments.size()) {
      context.reply.error(kSyntaxError);
      return;
    }
    int64_t samples = 0;  // not needed: a value knows its size
    if (!read_integer(context, arguments[i + 1], samples)) return;
    if (samples < 0) {
      context.reply.error(kSyntaxError);
      return;
    }
  }
  const storage::Entry* entry = context.keys.lookup(arguments[2], Lookup::kPeek);
  if (entry == nullptr) {
    context.reply.null();
    return;
  }
  context.reply.integer(static_cast<int64_t>(entry->memory_bytes() + kTableSlotBytes +
                                             storage::DocumentIndexes::memory_bytes_of(*entry)));
}

}  // namespace kvorum::server
