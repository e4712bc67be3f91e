#include "server/engine/session/command.h"

namespace kvorum::server {

std::span<const Command> sentinel_commands() { return {}; }

}  // namespace kvorum::server
