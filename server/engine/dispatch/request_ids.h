// Request ids (ONCE): the reply of a request is stored in the system database, by the same record
// as its changes, and a retry gets it from there. docs/develop/retries.md has the promises,
// docs/internals/wal-format.md the bytes. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "server/engine/command/command.h"
#include "server/engine/command/command_lookup.h"
#include "server/engine/session/session.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

inline constexpr size_t kOnceWords = 2;  // "ONCE id"

// A command with its arguments, its name included.
struct Invocation {
  const Command& command;
  resp::Arguments arguments;
};
// The command in ONCE id command [argument ...]; nullopt and `error` if that is not valid.
std::optional<Invocation> wrapped_command(const CommandLookup& commands, const Session& session,
                                          resp::Arguments arguments, std::string& error);
// The same for a valid ONCE; any other command is returned as it is.
Invocation without_request_id(const CommandLookup& commands, const Session& session,
                              const Invocation& invocation);
// The id of a transaction whose first command is ONCE id.
std::optional<std::string_view> request_id_of(std::span<const QueuedCommand> transaction);

// True if the command, or its transaction, has a request id that is already stored. Such a retry
// changes nothing, and needs neither memory nor disk.
bool is_retry(const storage::Keyspace& keyspace, const Session& session,
              const Invocation& invocation);

// One attempt at a request, at the leader.
class IdentifiedRequest {
 public:
  IdentifiedRequest(CommandContext& context, std::string_view id);

  // Adds a command to the request's fingerprint, which a retry must match. Call it for each
  // command, before the other methods.
  void add(const Invocation& invocation);
  // False: the id is new. True: it has written the stored reply, or the error -USEDID.
  [[nodiscard]] bool answer_retry();
  // Calls `run`, and stores the reply that it writes. If there is no room for that, the request is
  // refused (KeyAccess::refuse). A command that waits for keys has no reply yet. REQUIRES: the id
  // is new.
  void execute(absl::FunctionRef<void()> run);

 private:
  void hash(std::string_view bytes);
  bool has_room(size_t reply_bytes);
  void store(std::string_view reply);

  CommandContext& context_;
  const std::string key_;
  uint64_t fingerprint_;
  std::optional<uint16_t> slot_;  // the id moves with it
};

}  // namespace kvorum::server
