// What the commands share that wait until a key has something for them. The leader executes them,
// whichever node the client is connected to. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "server/engine/command/command.h"
#include "server/engine/session/session.h"
#include "storage/values/value_type.h"

namespace kvorum::server {

// Seconds, with a fraction; 0: for ever. `deadline_us`: monotonic, 0 for ever.
[[nodiscard]] bool read_deadline(CommandContext& context, std::string_view text,
                                 int64_t& deadline_us);

// A timeout is always a null array. Inside MULTI, BLMOVE answers as LMOVE does.
enum class NilInMulti : uint8_t { kNull, kNullArray };

// Call it when none of `keys` has had anything for the command. It is run again, whole, when one of
// them holds a value of the type; until then, and until the deadline, the client waits. Inside
// MULTI it does not: the reply is nil.
void wait_for_keys(CommandContext& context, resp::Arguments keys, storage::ValueType type,
                   int64_t deadline_us, NilInMulti reply);
// The same, but the caller begins the wait. Null: it does not wait, and the reply is written.
[[nodiscard]] std::unique_ptr<Blocked> prepare_wait(CommandContext& context, resp::Arguments keys,
                                                    storage::ValueType type, int64_t deadline_us,
                                                    NilInMulti reply);

}  // namespace kvorum::server
