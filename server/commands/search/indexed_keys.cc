#include "server/commands/search/indexed_keys.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/long_work.h"
#include "server/commands/removal_parts.h"
#include "server/commands/string_changes.h"
#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::server {
namespace {

// `is_indexed`: the index has accepted its value.
using KeyVisitor = absl::FunctionRef<void(std::string_view key, bool is_indexed)>;

// False: the index does not know all its keys, or was given up meanwhile.
bool visit_keys_in_index(CommandContext& context, const search::NamedIndex& named,
                         KeyVisitor visit) {
  using State = search::Document::State;
  if (named.stage < search::NamedIndex::Stage::kReading) return false;
  base::LongLoop loop;
  std::string key;  // `visit` may refresh the index
  for (search::DocumentNumber number = 0; named.index != nullptr; ++number, loop.step()) {
    const search::Documents& documents = named.index->documents();
    if (number >= documents.end() || context.keys.refused()) return true;
    if (documents[number].state == State::kFree) continue;
    key = documents[number].key();
    loop.step_over(key.size());
    visit(key, documents[number].state == State::kIndexed);
  }
  return false;
}

// Visits the keys of the index's type and prefixes. `visit` may delete its key.
void visit_keys_of_index(CommandContext& context, const search::NamedIndex& named,
                         KeyVisitor visit) {
  if (visit_keys_in_index(context, named, visit)) return;
  constexpr size_t kKeysPerStep = 16;
  const search::Definition& definition = *named.definition;
  base::LongLoop loop;
  std::vector<std::string> keys;
  uint64_t cursor = 0;
  do {
    keys.clear();
    cursor = context.keys.keyspace().scan(
        storage::kIndexedDatabase, cursor, kKeysPerStep, [&](const storage::Entry& entry) {
          loop.step_over(entry.key().size());
          if (entry.type() == definition.type && definition.has_prefix_of(entry.key()))
            keys.emplace_back(entry.key());
        });
    for (const std::string& key : keys) visit(key, /*is_indexed=*/false);
  } while (cursor != 0 && !context.keys.refused());
}

}  // namespace

void delete_indexed_keys(CommandContext& context, const search::NamedIndex& named) {
  uint64_t count = 0, bytes = 0;
  visit_keys_of_index(context, named, [&](std::string_view key, bool) {
    ++count;
    bytes += removal_bytes(key);
  });
  RemovalParts parts = RemovalParts::of_found(context, count, bytes);
  search::ExtractMaker maker;
  const uint64_t seed = context.keys.keyspace().hash_seed();
  base::LongLoop loop;
  visit_keys_of_index(context, named, [&](std::string_view key, bool is_indexed) {
    const storage::Entry* const entry = context.keys.lookup_whole(key, Lookup::kPeek);
    if (entry == nullptr) return;
    if (!is_indexed) {
      loop.step(1 + entry->value_bytes() / 16);
      if (!maker.accepts(*named.definition, {*entry, seed})) return;
    }
    // The index has each name twice. Freeing those makes room for the next part.
    if (parts.before_change(removal_bytes(key))) context.node.index_upkeep().refresh();
    delete_key(context, key);
  });
}

}  // namespace kvorum::server
