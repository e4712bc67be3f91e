// What the record of a command holds besides its effects. Belongs to the loop.
#pragma once

#include "storage/disk/types.h"

namespace kvorum::server {

class Node;
class Session;

// Seals the open record. `writing`: the command is a write, and has not merely met an expired key.
// REQUIRES: its reply is the session's unsealed output.
storage::Position seal_command_record(Node& node, Session& session, bool writing);

}  // namespace kvorum::server
