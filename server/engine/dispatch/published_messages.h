// Sends the messages and events of a command that has run, and makes its reply wait for them.
// Belongs to the loop.
#pragma once

#include <optional>

#include "server/engine/session/output_queue.h"
#include "server/engine/session/session.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class Node;
class ReplyGates;

// `record`: the command's; zero if it has made none.
void publish_collected(Node& node, Session& session, storage::Position record,
                       const std::optional<Gate>& gate, OutputKind& kind);

// A write's messages are in its record too, so its reply only waits for their confirmation. Any
// other reply fails without it.
void wait_for_published(ReplyGates& gates, Session& session, std::optional<Gate>& gate,
                        OutputKind& kind);

}  // namespace kvorum::server
