// Deletes the keys of an index, for FT.DROPINDEX DD and FT.DROP. Belongs to the loop.
#pragma once

#include "server/engine/command/command.h"
#include "storage/search/indexes.h"

namespace kvorum::server {

// All keys of the index's type and prefixes, however far this node has built it.
// REQUIRES: the definition is understood, and the index was just opened.
void delete_indexed_keys(CommandContext& context, const search::NamedIndex& named);

}  // namespace kvorum::server
