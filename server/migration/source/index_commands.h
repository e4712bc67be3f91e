// Follows the source's commands that change indexes and aliases. The keys are worth having without
// an index, so what kvorum cannot do stops nothing: it becomes an obstacle to the switch, until the
// source drops that index. Belongs to the loop.
#pragma once

#include <string>

#include "server/migration/source/source_session.h"

namespace kvorum::server {

// As SourceSession::run(). REQUIRES: index_action_of() is not kNone.
[[nodiscard]] std::string follow_index_command(Node& node, SourceSession& session,
                                               resp::Arguments arguments);

}  // namespace kvorum::server
