// The command that is being executed, as the parts of KeyAccess see it.
#pragma once

#include "storage/disk/types.h"

namespace kvorum::server {

class Session;

// What the reply of the running command shows, and so has to wait for.
struct ReplyBasis {
  storage::Lsn dependency{0};     // newest uncommitted record that the reply shows
  storage::Position made_record;  // a record without effects (a membership) that the command made
  bool reads = false;             // the reply shows data of the keyspace
  bool expired_unlogged = false;  // the reply hides an expired key that no record deletes
  bool changed = false;           // the command has done more than remove what had expired
  bool answers_retry = false;     // the first attempt is in `made_record` or before it
};

struct RunningCommand {
  const Session* session = nullptr;  // null between commands
  ReplyBasis basis;
};

}  // namespace kvorum::server
