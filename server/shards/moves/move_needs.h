// What slots depend on besides their keys: the format version, the time, users, functions, search
// indexes, and the spelling of numbers in scripts. Belongs to the loop.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/shards/exchange/shard_messages.h"
#include "server/shards/state/shard_context.h"

namespace kvorum::server {

[[nodiscard]] shard_link::Needs needs_of_sender(const ShardContext& context);
// A receiver without keys takes the sender's spelling.
[[nodiscard]] std::optional<storage::MoveFailure> adopt_script_numbers(
    TaskContext& task, const shard_link::Needs& needs);
// Call it as soon as the message has come.
[[nodiscard]] std::optional<storage::MoveFailure> find_unmet_need(const ShardContext& context,
                                                                  const shard_link::Needs& needs);
// A request id's key names its user by an id that differs between shards. Returns the key for this
// shard; empty if it is no request id, or there is no such user.
[[nodiscard]] std::string request_key_here(Users& users, std::string_view key);

}  // namespace kvorum::server
