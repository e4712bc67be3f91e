// Whether a user may use the keys of an index, or a dictionary. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/engine/access/selector.h"
#include "server/engine/command/command.h"
#include "storage/search/definition.h"

namespace kvorum::server {

// A prefix for which the user lacks these rights; none if the user may run the command. `name`: as
// the command has it. Without a definition, all keys count.
[[nodiscard]] std::optional<std::string> denied_prefix(
    const Session& session, const Command& command, std::string_view name,
    const absl::StatusOr<search::Definition>& definition, KeyUse use);

// A dictionary of FT.SPELLCHECK needs the rights for a key of its name. `first_argument`: of the
// command.
[[nodiscard]] bool may_use_dictionary(const Session& session, const Command& command,
                                      std::string_view first_argument, std::string_view dictionary,
                                      KeyUse use);

}  // namespace kvorum::server
