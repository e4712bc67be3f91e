// A joining region takes the quorums of the primary. Otherwise a node of a leaderless store that
// has lost its disk, and with it CONFIG SET, would acknowledge writes that only it has. The quorums
// travel in the copy, as system keys with the options' names. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string>

#include "server/engine/keys/task_context.h"
#include "storage/keyspace/effect.h"

namespace kvorum::server {

class Node;

// Appends the effects for a joiner of this format version.
void encode_quorums(const TaskContext& task, uint32_t joiner_version, std::string& part);
// False: the effect is no quorum. Adds to the open record, or opens one.
bool take_quorum(Node& node, const storage::Effect& effect);

}  // namespace kvorum::server
