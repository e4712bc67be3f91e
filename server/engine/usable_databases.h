// How many databases clients can use now. Regions have only the low ones, whatever `databases`
// says.
#pragma once

#include <string>

#include "server/engine/keys/task_context.h"

namespace kvorum::server {

class Node;
struct Session;

[[nodiscard]] int usable_databases(const TaskContext& task);
// A client of another node goes by that node's option, or the two would disagree on a SELECT.
[[nodiscard]] int usable_databases(const TaskContext& task, const Session& session);
// The error for a database that usable_databases() leaves out.
[[nodiscard]] std::string refusal_of_database(Node& node, const Session& session, int64_t database);
// "kvorum has 16 databases", and what would give it more.
[[nodiscard]] std::string database_limit_text(const TaskContext& task);

}  // namespace kvorum::server
