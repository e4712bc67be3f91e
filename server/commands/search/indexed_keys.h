// Deletes the keys of an index, for FT.DROPINDEX DD. Belongs to the loop.
#pragma once

#include "server/engine/command/command.h"
#include "storage/search/indexes.h"

namespace kvorum::server {

// Those that a search would find if the index were ready, whatever this node has built of it.
// REQUIRES: the definition is understood, and the index was just opened.
void delete_indexed_keys(CommandContext& context, const search::NamedIndex& named);

}  // namespace kvorum::server
