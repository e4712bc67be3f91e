#include "server/shards/moves/move_needs.h"

#include <algorithm>
#include <cstdlib>

#include "base/text.h"
#include "server/engine/access/users.h"
#include "server/engine/stored_request.h"
#include "storage/keyspace/script_keys.h"

namespace kvorum::server {

namespace {

// Sorted.
std::vector<std::string> library_names(const storage::Keyspace& keyspace) {
  std::vector<std::string> names;
  const storage::Entry* const entry =
      keyspace.find(storage::kSystemDatabase, storage::kFunctionsKey);
  if (entry == nullptr) return names;
  const storage::Elements libraries = entry->elements(keyspace.hash_seed());
  for (auto place = libraries.begin(); !place.at_end(); place.next())
    names.emplace_back(place.row().name);
  std::ranges::sort(names);
  return names;
}

storage::MoveFailure receiver_lacks(std::string_view what, std::string_view name) {
  constexpr size_t kShownBytes = 128;
  return {base::concat("the receiver lacks the ", what, " '", name.substr(0, kShownBytes), "'"),
          /*is_final=*/true};
}

}  // namespace

shard_link::Needs needs_of_sender(const ShardContext& context) {
  const TaskContext& task = context.task;
  shard_link::Needs needs{context.cluster.version(), task.clock.now_ms(),
                          task.options.shard_pause_ms};
  for (const auto& [name, rules] : context.users.all()) needs.users.push_back(name);
  needs.libraries = library_names(task.keyspace());
  return needs;
}

std::optional<storage::MoveFailure> find_unmet_need(const ShardContext& context,
                                                    const shard_link::Needs& needs) {
  if (needs.version > context.cluster.version())
    return receiver_lacks("format version", std::to_string(needs.version));
  for (const std::string& name : needs.users) {
    if (context.users.find(name) == nullptr) return receiver_lacks("user", name);
  }
  const std::vector<std::string> libraries = library_names(context.task.keyspace());
  for (const std::string& name : needs.libraries) {
    if (!std::ranges::binary_search(libraries, name))
      return receiver_lacks("function library", name);
  }
  // Expiry times travel unchanged.
  const int64_t ahead_ms = context.task.clock.now_ms() - needs.time_ms;
  const int64_t limit_ms = context.task.options.max_clock_drift_ms;
  if (ahead_ms >= -limit_ms && ahead_ms <= limit_ms + needs.delay_ms) return std::nullopt;
  return storage::MoveFailure{
      base::concat("the receiver's clock is ", std::abs(ahead_ms),
                   ahead_ms < 0 ? " ms behind" : " ms ahead, or the link is that slow",
                   ": see max-clock-drift-ms")};
}

std::string request_key_here(Users& users, std::string_view key) {
  const std::optional<RequestKey> parts = decode_request_key(key);
  if (!parts.has_value()) return {};
  const std::shared_ptr<Account> account = users.find(parts->user);
  return account == nullptr ? "" : encode(RequestKey{parts->user, account->id(), parts->id});
}

}  // namespace kvorum::server
