// Keyspace events made from effects: at a follower, and for merged records at the leader, too. They
// are those that the command has announced. Only below version 8 an effect on a string does not say
// its event; then it is that of the most common command with this effect, such as `set` for INCR.
// Belongs to the loop.
#pragma once

#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class Publications;

// REQUIRES: the effect is about to be applied; `unix_ms` is when its record was made.
void notify_effect(Publications& publications, const storage::Keyspace& keyspace,
                   const storage::Effect& effect, int64_t unix_ms);

}  // namespace kvorum::server
