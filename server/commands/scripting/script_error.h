// In this folder, the message of a status is the whole error reply.
#pragma once

#include "absl/status/status.h"
#include "base/text.h"
#include "server/engine/command.h"

namespace kvorum::server {

template <class... Parts>
absl::Status script_error(const Parts&... parts) {
  return absl::InvalidArgumentError(base::concat(parts...));
}

inline void reply_script_error(CommandContext& context, const absl::Status& status) {
  context.reply.error(base::view(status.message()));
}

}  // namespace kvorum::server
