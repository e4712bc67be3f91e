// How many databases clients can use now. Regions, and clusters before format version 16, have only
// the low ones, whatever `databases` says.
#pragma once

#include <string>

#include "server/engine/keys/task_context.h"

namespace kvorum::server {

class Node;

[[nodiscard]] int usable_databases(const TaskContext& task);
// Whatever this node's option says: a leader also serves the clients of other nodes.
[[nodiscard]] bool lacks_high_databases(const TaskContext& task);
// The error for a database that usable_databases() leaves out.
[[nodiscard]] std::string refusal_of_database(Node& node, int64_t database);

}  // namespace kvorum::server
