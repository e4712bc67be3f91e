// Converts a command's effects on a *shared* database, one that all regions write, into changes
// that can be merged, and decides which commands may write there. Belongs to the loop.
#pragma once

#include <string_view>

#include "absl/functional/function_ref.h"
#include "server/engine/command/command.h"
#include "server/engine/interfaces/region_interface.h"
#include "storage/keyspace/keyspace.h"
#include "storage/keyspace/shared_change.h"

namespace kvorum::server {

// The error reply if the command cannot write a shared database, or else empty. The view stays
// valid. REQUIRES: the command is a write that names keys, and not a script.
[[nodiscard]] std::string_view refusal_in_shared_database(const Command& command);

// The outputs of share_effect(). Each callback must apply its argument at once.
struct EffectOutlets {
  absl::FunctionRef<void(const storage::SharedChange&)> shared;
  absl::FunctionRef<void(const storage::Effect&)> at_home;  // for a database that only we write
};

// Converts the effect to a form that other regions can merge: a rename or move becomes a set and a
// delete, a copy a set, a flush one delete per key. On failure returns a static error text; the
// whole record is then undone. `room_bytes`: the space left in the record. REQUIRES: the effect
// names a shared database, and none whose home is another region.
[[nodiscard]] std::string_view share_effect(const storage::Effect& effect,
                                            const storage::Keyspace& keyspace,
                                            const RegionStatus& regions, uint64_t room_bytes,
                                            EffectOutlets outlets);

}  // namespace kvorum::server
