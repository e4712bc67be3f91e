// The filters of CLIENT LIST and CLIENT KILL. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/engine/command/command.h"

namespace kvorum::server {

// Points into the command's arguments, so it must not outlive the command.
struct ClientFilter {
  enum class Use : uint8_t { kList, kKill };
  using Condition = std::function<bool(const Session&)>;

  // Reads the arguments after the subcommand. False if it has replied with an error.
  [[nodiscard]] bool read(CommandContext& context, Use use);
  // With the ID filter, the sessions are returned in the order of the ids.
  [[nodiscard]] std::vector<Session*> matching(const CommandContext& context) const;
  // It has ids, and all are of this node's clients.
  [[nodiscard]] bool names_own_clients(const CommandContext& context) const;

  std::optional<std::vector<uint64_t>> ids;
  std::vector<uint64_t> excluded_ids;
  // Keyed by the filter's name in lower case. If a filter is repeated, the last one counts.
  std::map<std::string, Condition, std::less<>> conditions;
  bool skip_me = false;
};

}  // namespace kvorum::server
