#include "server/shards/moves/move_needs.h"

#include <algorithm>
#include <cstdlib>

#include "base/text.h"
#include "server/engine/access/users.h"
#include "server/engine/dispatch/stored_request.h"
#include "server/engine/script_numbers.h"
#include "server/links/old_partner.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {

namespace {

storage::MoveFailure unmet_need(std::string_view what, std::string_view name,
                                std::string_view advice = ": see SHARD ALIGN") {
  constexpr size_t kShownBytes = 128;
  return {base::concat("the receiver ", what, " '", name.substr(0, kShownBytes), "'", advice),
          /*is_final=*/true};
}

std::string_view spelling_in(const shard_link::Needs& needs) {
  return needs.shortest_numbers ? kShortestNumbers : kSeventeenDigits;
}

std::optional<storage::MoveFailure> find_unmet_setting(const ShardContext& context,
                                                       const shard_link::Needs& needs) {
  const ShardSettings own = context.settings->read();
  for (const std::string& name : needs.users) {
    if (!own.users.contains(name)) return unmet_need("lacks the user", name);
  }
  for (const std::string& name : needs.libraries) {
    const auto code = own.functions.find(name), digest = needs.digests.find(name);
    if (code == own.functions.end()) return unmet_need("lacks the function library", name);
    if (digest != needs.digests.end() && digest->second != digest_of_setting(code->second))
      return unmet_need("has other code in the function library", name);
  }
  if (script_numbers(context.task) != spelling_in(needs))
    return unmet_need("lacks the sender's script-numbers", spelling_in(needs), ": see CONFIG SET");
  const Options& options = context.task.options;
  if (options.maxmemory != 0 &&
      storage::eviction_scope(options.maxmemory_policy) > needs.most_eviction) {
    return unmet_need(
        "may evict the moved keys, which the sender would keep. Its maxmemory-policy is",
        options.maxmemory_policy);
  }
  if (needs.rules.empty()) return std::nullopt;
  const std::optional<std::string> weaker = context.settings->find_weaker_user(needs.rules);
  if (!weaker.has_value()) return std::nullopt;
  return unmet_need("allows other passwords or more rights to the user", *weaker);
}

}  // namespace

shard_link::Needs needs_of_sender(const ShardContext& context) {
  const TaskContext& task = context.task;
  shard_link::Needs needs{context.cluster.version(), task.clock.now_ms(),
                          task.options.shard_pause_ms};
  needs.shortest_numbers = script_numbers(task) == kShortestNumbers;
  needs.indexes = context.settings->digest_of_indexes();
  ShardSettings own = context.settings->read();
  for (const auto& [name, rules] : own.users) needs.users.push_back(name);
  for (const auto& [name, code] : own.functions) needs.libraries.push_back(name);
  if (task.options.shard_allow_differences) return needs;
  needs.most_eviction = storage::eviction_scope(task.options.maxmemory_policy);
  needs.rules = std::move(own.users);
  for (const auto& [name, code] : own.functions) needs.digests[name] = digest_of_setting(code);
  return needs;
}

std::optional<storage::MoveFailure> find_unmet_need(const ShardContext& context,
                                                    const shard_link::Needs& needs) {
  // Not final: the move goes on once the sender is raised.
  if (needs.version < storage::kOldestRunningVersion)
    return storage::MoveFailure{base::concat("the sender ", has_old_format(needs.version))};
  if (needs.version > context.cluster.version())
    return unmet_need("lacks the format version", std::to_string(needs.version), "");
  if (auto failure = find_unmet_setting(context, needs)) return failure;
  // Not final: a change of an index may be on its way to the shards.
  if (needs.indexes != context.settings->digest_of_indexes())
    return storage::MoveFailure{"the receiver has other search indexes: see SHARD ALIGN INDEXES"};
  // Expiry times travel unchanged.
  const int64_t ahead_ms = context.task.clock.now_ms() - needs.time_ms;
  const int64_t limit_ms = context.task.options.max_clock_drift_ms;
  if (ahead_ms >= -limit_ms && ahead_ms <= limit_ms + needs.delay_ms) return std::nullopt;
  return storage::MoveFailure{
      base::concat("the receiver's clock is ", std::abs(ahead_ms),
                   ahead_ms < 0 ? " ms behind" : " ms ahead, or the link is that slow",
                   ": see max-clock-drift-ms")};
}

std::optional<storage::MoveFailure> adopt_script_numbers(TaskContext& task,
                                                         const shard_link::Needs& needs) {
  // A key may have been written with the present spelling.
  if (script_numbers(task) == spelling_in(needs) || task.keyspace().keys_of_clients() != 0)
    return std::nullopt;
  if (!task.may_write({.of_arriving_slots = true}) || task.log.record_open())
    return storage::MoveFailure{"the receiver cannot write its log"};
  task.changes.set_system_key(kScriptNumbers, spelling_in(needs));
  task.changes.seal();
  return std::nullopt;
}

std::string request_key_here(Users& users, std::string_view key) {
  const std::optional<RequestKey> parts = decode_request_key(key);
  if (!parts.has_value()) return {};
  const std::shared_ptr<Account> account = users.find(parts->user);
  return account == nullptr ? "" : encode(RequestKey{parts->user, account->id(), parts->id});
}

}  // namespace kvorum::server
