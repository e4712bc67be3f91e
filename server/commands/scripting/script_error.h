// In this folder, the message of a status is the whole error reply.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "base/text.h"
#include "server/commands/scripting/script_run.h"
#include "server/engine/command/command.h"
#include "server/engine/keys/key_access.h"

namespace kvorum::server {

template <class... Parts>
absl::Status script_error(const Parts&... parts) {
  return absl::InvalidArgumentError(base::concat(parts...));
}

inline constexpr std::string_view kCompileTimeError =
    "ERR Error compiling: it takes more than 5 seconds";
inline constexpr std::string_view kLoadTimeError =
    "ERR Error registering functions: ERR FUNCTION LOAD timeout";

// Code that has met a limit may load at another attempt. So that is a refusal, which a request id
// does not keep.
inline void reply_script_error(CommandContext& context, const absl::Status& status) {
  for (const std::string_view limit : {kCompileTimeError, kLoadTimeError, kScriptMemoryError}) {
    if (base::view(status.message()) == limit) return context.keys.refuse(limit);
  }
  context.reply.error(base::view(status.message()));
}

}  // namespace kvorum::server
