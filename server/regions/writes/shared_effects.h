// Which changes a command's effect stands for in a shared database, and which commands may write
// one at all. Belongs to the loop.
#pragma once

#include <string_view>

#include "absl/functional/function_ref.h"
#include "server/engine/session/command.h"
#include "server/engine/session/region_interface.h"
#include "storage/keyspace/keyspace.h"
#include "storage/keyspace/shared_change.h"

namespace kvorum::server {

// Why the command cannot write a shared database, and where it can; empty: it may. A constant, or
// kept for ever. REQUIRES: it is a write that names keys, and no script.
[[nodiscard]] std::string_view refusal_in_shared_database(const Command& command);

// Each call applies its argument at once.
struct EffectOutlets {
  absl::FunctionRef<void(const storage::SharedChange&)> shared;
  absl::FunctionRef<void(const storage::Effect&)> at_home;  // on a database that is homed here
};

// Passes the effect on in a form that can travel: a rename, move or copy as a set and a delete, a
// flush as deletes by key. Returns an error if it cannot, which is a constant; then the whole
// record is taken back. `room_bytes`: what may still be added to the record. REQUIRES: it names a
// shared database, and no foreign one.
[[nodiscard]] std::string_view share_effect(const storage::Effect& effect,
                                            const storage::Keyspace& keyspace,
                                            const RegionStatus& regions, uint64_t room_bytes,
                                            EffectOutlets outlets);

}  // namespace kvorum::server
