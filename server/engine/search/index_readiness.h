// Whether an index is built far enough for a command. Pure.
#pragma once

#include "resp/parser.h"
#include "server/engine/command/command.h"
#include "storage/search/indexes.h"
#include "storage/search/query_defaults.h"

namespace kvorum::server {

// While the fields of an FT.ALTER are being read, this parses the command to see which it needs.
// REQUIRES: the command has one of the flags kUsesIndex.
[[nodiscard]] bool can_answer(const search::NamedIndex& named, const Command& command,
                              resp::Arguments arguments, const search::QueryDefaults& defaults);

}  // namespace kvorum::server
