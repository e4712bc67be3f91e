// What the record of a command holds besides its effects. Belongs to the loop.
#pragma once

#include "storage/disk/types.h"

namespace kvorum::server {

class KeyAccess;
class Node;
class Publications;
class RecordLog;
class Session;

// For a forwarded write that has published and changed nothing. Without a record the client's node
// would send it again after a failover.
void open_record_if_published(const RecordLog& log, const Publications& publications,
                              KeyAccess& keys, const Session& session);
// Seals the open record. `writing`: the command is a write, not a read that deleted an expired key.
// `pops`: it is a blocking pop. REQUIRES: its reply is the session's unsealed output.
storage::Position seal_command_record(Node& node, Session& session, bool writing, bool pops);

}  // namespace kvorum::server
