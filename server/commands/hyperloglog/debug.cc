// PFDEBUG and PFSELFTEST, for Redis's own tests.
#include <cstdlib>
#include <string>

#include "base/long_work.h"
#include "base/text.h"
#include "server/commands/hyperloglog/handlers.h"
#include "server/commands/string_changes.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "storage/values/sketch.h"

namespace kvorum::server {

namespace sketch = storage::sketch;
using storage::Entry;

namespace {

// True if the sketch was sparse and is dense now.
bool make_dense(CommandContext& context, const Entry& entry, const sketch::Registers& registers) {
  if (sketch::is_dense(entry.string())) return false;
  std::string bytes(entry.string());
  sketch::set_registers(bytes, registers, false, 0);
  change_string(context, context.arguments[2], &entry, bytes,
                storage::CollectionEvent::kStringSilent);
  return true;
}

}  // namespace

// PFDEBUG GETREG | DECODE | ENCODING | TODENSE key
void pfdebug_command(CommandContext& context) {
  const std::string_view word = context.arguments[1];
  const Entry* entry = context.keys.lookup(context.arguments[2], Lookup::kWrite);
  if (entry == nullptr) return context.reply.error("ERR The specified key does not exist");
  if (refuse_no_sketch(context, entry)) return;
  const bool dense = sketch::is_dense(entry->string());
  if (is_word(word, "ENCODING")) return context.reply.simple_string(dense ? "dense" : "sparse");
  if (is_word(word, "DECODE")) {
    if (dense) return context.reply.error("ERR HLL encoding is not sparse");
    return context.reply.bulk(sketch::describe_runs(entry->string()));
  }
  const bool shows_registers = is_word(word, "GETREG");
  if (!shows_registers && !is_word(word, "TODENSE")) {
    return context.reply.error(base::concat("ERR Unknown PFDEBUG subcommand '", word, "'"));
  }
  sketch::Registers registers = {};
  if (!sketch::raise(registers, entry->string())) return reply_damaged_sketch(context);
  const bool changed = make_dense(context, *entry, registers);
  if (!shows_registers) return context.reply.integer(changed ? 1 : 0);
  context.reply.array(registers.size());
  for (const uint8_t value : registers) context.reply.integer(value);
}

// PFSELFTEST
void pfselftest_command(CommandContext& context) {
  constexpr int64_t kMostElements = 100'000;
  std::string bytes = sketch::make_empty();
  base::LongLoop loop;
  for (int64_t count = 1, checked = 1; count <= kMostElements; ++count, loop.step()) {
    const auto mark = sketch::mark_of(std::to_string(count));
    if (sketch::add(bytes, mark, 3000) == sketch::Added::kDamaged) {
      return context.reply.error("ERR TESTFAILED an element could not be added");
    }
    if (count != checked) continue;
    sketch::Registers registers = {};
    const bool whole = sketch::raise(registers, bytes);
    const int64_t error = static_cast<int64_t>(sketch::estimate(registers)) - count;
    if (!whole || std::abs(error) * 20 > count) {
      return context.reply.error(base::concat("ERR TESTFAILED ", count, " are off by ", error));
    }
    checked *= 10;
  }
  context.reply.ok();
}

}  // namespace kvorum::server
