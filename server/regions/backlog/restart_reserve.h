// Keeps a little of the disk for a start that finds it full. Such a node has to write before it can
// free its backlog: a new term, what the returning region sends, and the move of the mark.
#pragma once

#include "server/engine/node.h"

namespace kvorum::server {

// Makes a spare segment in the background, unless there is one. The next start finds it.
void reserve_room_for_restart(Node& node);

}  // namespace kvorum::server
