#include "server/commands/search/indexed_keys.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/long_work.h"
#include "server/commands/string_changes.h"
#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"
#include "server/engine/session/multi.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::server {
namespace {

// At most what removing a key adds to a record.
uint64_t removal_bytes(std::string_view key) { return key.size() + 8; }

// Divides the removal into several records if one would not fit into a member's memory. A client
// can send a DEL in batches, but not this command.
class RemovalParts {
 public:
  RemovalParts(CommandContext& context, uint64_t keys, uint64_t bytes)
      : context_(context), divides_(may_divide() && !fits_whole(keys, bytes)) {}

  // Call it only right before a certain change, as the reply waits for the command's last record.
  bool seal_if_full() {
    const uint64_t open_bytes = context_.node.log().open_bytes();
    if (!divides_ || open_bytes < kPartBytes || context_.keys.refused()) return false;
    context_.keys.seal_part();
    // All parts wait in this node's memory until the command has ended.
    sealed_bytes_ += open_bytes;
    if (sealed_bytes_ >= kMaxTransactionBytes) context_.keys.refuse(kNoRoomToWork);
    return true;
  }

 private:
  static constexpr uint64_t kPartBytes = 512 << 10;  // half of the smallest max-record-bytes

  // Transactions, scripts and ONCE promise all or nothing.
  [[nodiscard]] bool may_divide() const {
    Node& node = context_.node;
    const bool has_limit =
        context_.keys.guards_memory() || node.options().values().smallest_witness_bytes != 0;
    return has_limit && !context_.session.inside.any() && !context_.session.has_request_id &&
           !node.clock().replays();
  }
  // A record and its undo are copied when they grow, so in one piece they need twice their size.
  [[nodiscard]] bool fits_whole(uint64_t keys, uint64_t bytes) const {
    return bytes <= kPartBytes ||
           (context_.keys.record_fits_removal(bytes) &&
            context_.keys.heap_fits_removal(2 * (bytes + keys * MemoryGuard::kUndoStepBytes)));
  }

  CommandContext& context_;
  const bool divides_;
  uint64_t sealed_bytes_ = 0;
};

using KeyVisitor = absl::FunctionRef<void(std::string_view key)>;

// False: the index does not know all its keys, or was given up meanwhile.
bool visit_keys_in_index(CommandContext& context, const search::NamedIndex& named,
                         KeyVisitor visit) {
  if (named.stage < search::NamedIndex::Stage::kReading) return false;
  base::LongLoop loop;
  std::string key;  // `visit` may refresh the index
  for (search::DocumentNumber number = 0; named.index != nullptr; ++number, loop.step()) {
    const search::Documents& documents = named.index->documents();
    if (number >= documents.end() || context.keys.refused()) return true;
    if (documents[number].is_free()) continue;
    key = documents[number].key();
    loop.step_over(key.size());
    visit(key);
  }
  return false;
}

// Visits the keys that the index covers. `visit` may delete its key.
void visit_keys_of_index(CommandContext& context, const search::NamedIndex& named,
                         KeyVisitor visit) {
  if (visit_keys_in_index(context, named, visit)) return;
  constexpr size_t kKeysPerStep = 16;
  const search::Definition& definition = *named.definition;
  const search::CoveredKeys covered(definition);
  const uint64_t hash_seed = context.keys.keyspace().hash_seed();
  base::LongLoop loop;
  std::vector<std::string> keys;
  uint64_t cursor = 0;
  do {
    keys.clear();
    cursor = context.keys.keyspace().scan(
        storage::kIndexedDatabase, cursor, kKeysPerStep, [&](const storage::Entry& entry) {
          loop.step_over(entry.key().size());
          if (definition.has_prefix_of(entry.key()) && covered.has({entry, hash_seed}))
            keys.emplace_back(entry.key());
        });
    for (const std::string& key : keys) visit(key);
  } while (cursor != 0 && !context.keys.refused());
}

}  // namespace

void delete_indexed_keys(CommandContext& context, const search::NamedIndex& named) {
  uint64_t count = 0, bytes = 0;
  visit_keys_of_index(context, named, [&](std::string_view key) {
    ++count;
    bytes += removal_bytes(key);
  });
  RemovalParts parts(context, count, bytes);
  visit_keys_of_index(context, named, [&](std::string_view key) {
    if (context.node.shard_status().hides(storage::kIndexedDatabase, key) ||
        context.keys.lookup_whole(key, Lookup::kPeek) == nullptr)
      return;
    // The index has each name twice. Freeing those makes room for the next part.
    if (parts.seal_if_full()) context.node.index_upkeep().refresh();
    delete_key(context, key);
  });
}

}  // namespace kvorum::server
